// The ways to use this library that the benchmark compares, and its peers.
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { Redis } from 'ioredis';
import type { NetworkOptions } from 'rserpool';
import type { Pool as PoolOf, Store } from 'rserpool/rpc';
import { durable } from './durable.ts';
import { library } from './library.ts';
import { peers } from './peers.ts';
import { answer, change, inputOf, isState, key, largeStates, redisServer, states } from './shapes.ts';
import type { Call, Shape, System } from './shapes.ts';
import { streams } from './streams.ts';
import { web } from './web.ts';

const { Registrar, connect, preSharedKeyTls, serve } = library;

type Network = Pick<NetworkOptions, 'transport' | 'tls'>;

const tcp: Network = { transport: 'tcp' };
const psk = Buffer.from(key, 'hex');

/** Serves these pools, and one for each state. @returns the registrar's address */
async function servePools(
  pools: Record<string, object>,
  network: Network,
  host = '127.0.0.1',
): Promise<string> {
  const registrar = await Registrar.start({
    asap: `${host}:0`,
    enrp: '127.0.0.1:0',
    log: () => undefined,
    ...network,
  });
  for (const [pool, handlers] of Object.entries({ ...states, ...pools })) {
    await serve<object>(pool, handlers, {
      methods: ['answer' in handlers ? 'answer' : 'change'],
      registrars: [registrar.asapAddress],
      key,
      ...network,
    });
  }
  return registrar.asapAddress;
}

/** Every call that changes a state has the same input. */
interface Changing {
  change(input: { readonly shape: Shape; readonly visitor: number }): number | Promise<number>;
}
type Pool = PoolOf<new () => Changing>;

/** @param inPool gives the call of a visitor who has a state in that pool */
function rserpool(network: Network, inPool: (pool: Pool) => Call = inSession): System {
  return {
    serve: (address) => servePools({ plain: { answer } }, network, address.split(':')[0]),
    connect(address) {
      const options = { registrars: [address], ...network };
      const plain = connect<{ answer: typeof answer }>('plain', options);
      const stateful = new Map(
        Object.keys(states).map((name) => {
          const calls: Call[] = [];
          return [name, { pool: connect<new () => Changing>(name, options), calls }];
        }),
      );
      return Promise.resolve<Call>((shape, visitor) => {
        const found = stateful.get(shape);
        if (found === undefined) {
          const input = inputOf(shape);
          return plain.answer(input === undefined ? { shape } : { shape, input });
        }
        return (found.calls[visitor] ??= inPool(found.pool))(shape, visitor, 1);
      });
    },
  };
}

const withPools = (pools: Record<string, object>, inPool: (pool: Pool) => Call): System => ({
  ...rserpool(tcp, inPool),
  serve: () => servePools(pools, tcp),
});

function inSession(pool: Pool): Call {
  const session = pool.session();
  return (shape, visitor) => session.change({ shape, visitor });
}

/** What a front end does for each HTTP request. */
function fromToken(pool: Pool): Call {
  let token: string | undefined;
  return async (shape, visitor) => {
    const session = pool.session({ from: token });
    await session.change({ shape, visitor });
    token = await session.save();
  };
}

/** The usual way to the same end as a token: a call without a state, whose handler reads and writes Redis. */
const withRedis = (network: Network): System => ({
  daemon: redisServer,
  serve(address) {
    const redis = new Redis(`redis://${address}`);
    const stored: Changing = {
      async change({ shape, visitor }) {
        if (!isState(shape)) throw new Error(`expected a state, got ${shape}`);
        const name = `${shape}:${visitor}`;
        const text = await redis.get(name);
        const state: unknown = text === null ? new states[shape]() : JSON.parse(text);
        const result = change(shape, state);
        await redis.set(name, JSON.stringify(state));
        return result;
      },
    };
    return servePools({ plain: stored }, network);
  },
  connect(address) {
    const pool = connect<Changing>('plain', { registrars: [address], ...network });
    return Promise.resolve<Call>((shape, visitor) => pool.change({ shape, visitor }));
  },
});

const compareAndSet = `
  if (redis.call('HGET', KEYS[1], 'tag') or '') ~= ARGV[1] then return 0 end
  redis.call('HSET', KEYS[1], 'tag', ARGV[2], 'value', ARGV[3])
  return 1`;

/** Named sessions, with the manual's store for Redis. */
const named: System = {
  daemon: redisServer,
  serve: async (address) => `${await servePools({}, tcp)} ${address}`,
  connect(addresses) {
    const [registrar = '', database] = addresses.split(' ');
    const redis = new Redis(`redis://${database}`);
    const store: Store = {
      async get(name) {
        const [tag, value] = await redis.hmget(name, 'tag', 'value');
        return typeof tag === 'string' && typeof value === 'string' ? { tag, value } : undefined;
      },
      set: async (name, { tag, value }, expectedTag) =>
        (await redis.eval(compareAndSet, 1, name, expectedTag, tag, value)) === 1,
    };
    const poolOf = (name: string) =>
      connect<new () => Changing>(name, { registrars: [registrar], store, ...tcp });
    const pools = new Map(Object.keys(states).map((name) => [name, poolOf(name)]));
    return Promise.resolve<Call>(async (shape, visitor) =>
      pools
        .get(shape)
        ?.session({ id: `visitor ${visitor}` })
        .change({ shape, visitor }),
    );
  },
};

/** The least that a token can cost: a call without a state, whose handler opens and seals JSON, and checks no value. */
const sealing = {
  change({ shape, token }: { shape: Shape; token?: string | undefined }): { result: number; token: string } {
    if (!isState(shape)) throw new Error(`expected a state, got ${shape}`);
    let state: unknown = new states[shape]();
    if (token !== undefined) {
      const sealed = Buffer.from(token, 'base64url');
      const decipher = createDecipheriv('aes-256-gcm', psk, sealed.subarray(0, 12)).setAuthTag(
        sealed.subarray(-16),
      );
      state = JSON.parse(
        Buffer.concat([decipher.update(sealed.subarray(12, -16)), decipher.final()]).toString(),
      );
    }
    const result = change(shape, state);
    const nonce = randomBytes(12);
    const cipher = createCipheriv('aes-256-gcm', psk, nonce);
    const parts = [nonce, cipher.update(JSON.stringify(state)), cipher.final(), cipher.getAuthTag()];
    return { result, token: Buffer.concat(parts).toString('base64url') };
  },
};

const byHand: System = {
  serve: () => servePools({ plain: sealing }, tcp),
  connect(address) {
    const pool = connect<typeof sealing>('plain', { registrars: [address], ...tcp });
    const tokens: Record<string, string[]> = {};
    return Promise.resolve<Call>(async (shape, visitor) => {
      const held = (tokens[shape] ??= []);
      held[visitor] = (await pool.change({ shape, token: held[visitor] })).token;
    });
  },
};

const all = {
  sctp: rserpool({ transport: 'sctp-udp' }),
  tcp: rserpool({ transport: 'tcp' }),
  tls: rserpool({ tls: preSharedKeyTls({ identity: 'bench', key: psk, keyOf: () => psk }) }),
  session: withPools(states, inSession),
  'beside 500 kB': withPools(largeStates, inSession),
  token: withPools(states, fromToken),
  'by hand': byHand,
  redis: withRedis(tcp),
  named,
  ...peers,
  ...durable,
  ...streams,
  ...web,
};
export type SystemName = keyof typeof all;
export const systems: Record<SystemName, System> = all;
