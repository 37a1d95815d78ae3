// The ways to use this library that the benchmark compares, and its peers.
import { pathToFileURL } from 'node:url';
import { builtRelease } from '@rserpool/testkit/releases';
import { Redis } from 'ioredis';
import * as current from 'rserpool';
import { peers } from './peers.ts';
import { answer, change, isState, states } from './shapes.ts';
import type { Call, Shape, System } from './shapes.ts';

type Library = typeof current;
type Network = Pick<current.NetworkOptions, 'transport' | 'tls'>;

const key = 'ab'.repeat(32);
const psk = Buffer.from(key, 'hex');

/** Serves a pool without state, and one for each state. @returns the registrar's address */
async function servePools({ Registrar, serve }: Library, plain: object, network: Network): Promise<string> {
  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', ...network });
  for (const [pool, handlers] of Object.entries({ plain, ...states }))
    await serve(pool, handlers, { registrars: [registrar.asapAddress], key, ...network });
  return registrar.asapAddress;
}

/** Every call that changes a state has the same input. */
interface Changing {
  change(input: { readonly shape: Shape; readonly visitor: number }): number | Promise<number>;
}
type Pool = current.Pool<new () => Changing>;

/** @param inPool gives the call of a visitor who has a state in that pool */
function rserpool(
  network: Network,
  inPool: (pool: Pool) => Call = inSession,
  library = (): Promise<Library> => Promise.resolve(current),
): System {
  return {
    serve: async () => servePools(await library(), { answer }, network),
    async connect(address) {
      const { connect } = await library();
      const options = { registrars: [address], ...network };
      const plain = connect<{ answer: typeof answer }>('plain', options);
      const stateful = new Map(
        Object.keys(states).map((name) => {
          const calls: Call[] = [];
          return [name, { pool: connect<new () => Changing>(name, options), calls }];
        }),
      );
      return (shape, visitor) => {
        const found = stateful.get(shape);
        if (found === undefined) return plain.answer({ shape });
        return (found.calls[visitor] ??= inPool(found.pool))(shape, visitor);
      };
    },
  };
}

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
  daemon: ['redis-server', '--bind', '127.0.0.1', '--save', ''],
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
    return servePools(current, stored, network);
  },
  connect(address) {
    const pool = current.connect<Changing>('plain', { registrars: [address], ...network });
    return Promise.resolve<Call>((shape, visitor) => pool.change({ shape, visitor }));
  },
});

const released = (commit: '1cb8fd47') => async (): Promise<Library> =>
  (await import(pathToFileURL((await builtRelease(commit)).library).href)) as Library;

export const systems = {
  default: rserpool({}),
  tcp: rserpool({ transport: 'tcp' }),
  tls: rserpool({ tls: current.preSharedKeyTls({ identity: 'bench', key: psk, keyOf: () => psk }) }),
  'release 0.2': rserpool({}, inSession, released('1cb8fd47')),
  token: rserpool({}, fromToken),
  redis: withRedis({}),
  ...peers,
};
export type SystemName = keyof typeof systems;
