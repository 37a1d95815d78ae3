// Streams of rows: ours from an object, from a session and from a session's own state, beside those of gRPC and Moleculer.
import { equal } from 'node:assert/strict';
import { Readable } from 'node:stream';
import { Server, ServerCredentials, credentials, makeGenericClientConstructor } from '@grpc/grpc-js';
import type { ServerWritableStream } from '@grpc/grpc-js';
import { freePorts } from '@rserpool/testkit';
import type { Context } from 'moleculer';
import { brokerOf } from '../moleculer-broker.ts';
import { library } from './library.ts';
import { jsonMethod } from './peers.ts';
import { key, products } from './shapes.ts';
import type { Call, Shape, System } from './shapes.ts';

const { Registrar, connect, serve } = library;

interface Wanted {
  readonly shape: Shape;
  readonly count: number;
}

function* itemsOf({ shape, count }: Wanted): Generator<object> {
  if (shape === 'rows one by one') yield* products(count);
  else for (let left = count; left > 0; left--) yield products(90);
}

/** Reads a whole stream for each call. */
function reading(open: (wanted: Wanted) => AsyncIterable<unknown> | Promise<AsyncIterable<unknown>>): Call {
  return async (shape, _, count) => {
    let items = 0;
    for await (const item of await open({ shape, count })) items += Number(item !== undefined);
    equal(items, count);
  };
}

class Catalogue {
  kept: object[] = [];

  // oxlint-disable-next-line require-await -- a stream has to be an async generator
  async *list(wanted: Wanted): AsyncGenerator<object> {
    yield* itemsOf(wanted);
  }

  keep(wanted: Wanted): void {
    this.kept = [...itemsOf(wanted)];
  }

  // oxlint-disable-next-line require-await -- as above
  async *listKept(): AsyncGenerator<object> {
    yield* this.kept;
  }
}

const tcp = { transport: 'tcp' } as const;

async function serveCatalogue(address: string): Promise<string> {
  const asap = `${address.split(':')[0]}:0`;
  const { asapAddress } = await Registrar.start({ asap, enrp: '127.0.0.1:0', log: () => undefined, ...tcp });
  const options = { registrars: [asapAddress], key, ...tcp };
  await serve('sessions', Catalogue, { ...options, methods: ['list', 'keep', 'listKept'] });
  await serve('read ahead', Catalogue, { ...options, methods: ['list'], readAhead: ['list'] });
  await serve('object', new Catalogue(), { ...options, methods: ['list'] });
  return asapAddress;
}

const sessionsAt = (address: string, pool = 'sessions') =>
  connect<typeof Catalogue>(pool, { registrars: [address], ...tcp });

const ofObject: System = {
  serve: serveCatalogue,
  connect(address) {
    const pool = connect<Catalogue>('object', { registrars: [address], ...tcp });
    return Promise.resolve(reading((wanted) => pool.list(wanted)));
  },
};

const ofSession = (pool: string): System => ({
  serve: serveCatalogue,
  connect(address) {
    const session = sessionsAt(address, pool).session();
    return Promise.resolve(reading((wanted) => session.list(wanted)));
  },
});

const ofState: System = {
  serve: serveCatalogue,
  connect(address) {
    const session = sessionsAt(address).session();
    let kept = '';
    return Promise.resolve(
      reading(async (wanted) => {
        if (kept !== JSON.stringify(wanted)) await session.keep(wanted);
        kept = JSON.stringify(wanted);
        return session.listKept();
      }),
    );
  },
};

const method = { ...jsonMethod, path: '/shop/list', responseStream: true };

const grpc: System = {
  serve(address) {
    const server = new Server();
    const list = (call: ServerWritableStream<Wanted, unknown>): void =>
      void Readable.from(itemsOf(call.request)).pipe(call);
    server.addService({ list: method }, { list });
    return new Promise((resolve, reject) =>
      server.bindAsync(address, ServerCredentials.createInsecure(), (error) =>
        error === null ? resolve(address) : reject(error),
      ),
    );
  },
  connect(address) {
    const Shop = makeGenericClientConstructor({ list: method }, 'shop');
    const shop = new Shop(address, credentials.createInsecure());
    const { path, requestSerialize, responseDeserialize } = method;
    return Promise.resolve(
      reading((wanted) => shop.makeServerStreamRequest(path, requestSerialize, responseDeserialize, wanted)),
    );
  },
};

const moleculer: System = {
  async serve(address, clientHost) {
    const [port = 0] = await freePorts(1);
    const urls = [`${address}/server`, `${clientHost}:${port}/client`];
    const broker = brokerOf('server', urls);
    const list = ({ params }: Context<Wanted>): Readable => Readable.from(itemsOf(params));
    broker.createService({ name: 'shop', actions: { list } });
    await broker.start();
    return urls.join();
  },
  async connect(urls) {
    const broker = brokerOf('client', urls.split(','));
    await broker.start();
    await broker.waitForServices('shop', 30_000, 100);
    return reading((wanted) => broker.call<Readable, Wanted>('shop.list', wanted));
  },
};

export const streams = {
  'stream of an object': ofObject,
  'stream of a session': ofSession('sessions'),
  'stream with readAhead': ofSession('read ahead'),
  'stream of its state': ofState,
  'grpc stream': grpc,
  'moleculer stream': moleculer,
};
