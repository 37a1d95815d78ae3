import { randomBytes } from 'node:crypto';
import { pathToFileURL } from 'node:url';
import { Server, ServerCredentials, credentials, makeGenericClientConstructor } from '@grpc/grpc-js';
import type { ServiceDefinition, UntypedHandleCall } from '@grpc/grpc-js';
import { freePorts } from '@rserpool/testkit';
import { builtRelease } from '@rserpool/testkit/releases';
import { Redis } from 'ioredis';
import { ServiceBroker } from 'moleculer';
import type { Context } from 'moleculer';
import { JSONCodec, connect as connectToNats } from 'nats';
import * as current from 'rserpool';

/** A service that counts apples, and how to call it. */
export interface System {
  /** A program that it needs, with its arguments except `--port`. */
  readonly daemon?: readonly string[];
  /** @param address of the daemon, or else a free one @returns where clients connect to */
  serve(address: string): Promise<string>;
  connect(address: string): Promise<Client>;
}

export interface Client {
  add(apples: number, visitor: number): Promise<number>;
  close(): unknown;
}

interface Input {
  readonly apples: number;
}

class Order {
  apples = 0;

  add({ apples }: Input): number {
    this.apples += apples;
    return this.apples;
  }
}

/** Has 10 kB that do not change. */
class LargeOrder extends Order {
  notes = 'x'.repeat(10_000);
}

type Library = typeof current;

async function serveOrders({ Registrar, serve }: Library, handlers: object): Promise<string> {
  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
  await serve('orders', handlers, {
    registrars: [registrar.asapAddress],
    key: randomBytes(32).toString('hex'),
  });
  return registrar.asapAddress;
}

const released = (commit: '6cb51ea1' | '1cb8fd47') => async (): Promise<Library> =>
  (await import(pathToFileURL((await builtRelease(commit)).library).href)) as Library;

/** The state is sealed after each call, and kept by the client. */
const rserpool = (
  Session: typeof Order,
  library = (): Promise<Library> => Promise.resolve(current),
): System => ({
  serve: async () => serveOrders(await library(), Session),
  async connect(address) {
    const orders = (await library()).connect<typeof Order>('orders', { registrars: [address] });
    const order = orders.session();
    return { add: (apples) => order.add({ apples }), close: () => orders.close() };
  },
});

/** What a front end does for each HTTP request. */
const resumed: System = {
  serve: () => serveOrders(current, Order),
  connect(address) {
    const orders = current.connect<typeof Order>('orders', { registrars: [address] });
    const tokens: string[] = [];
    const add: Client['add'] = async (apples, visitor) => {
      const order = orders.session({ from: tokens[visitor] });
      const sum = await order.add({ apples });
      tokens[visitor] = await order.save();
      return sum;
    };
    return Promise.resolve({ add, close: () => orders.close() });
  },
};

interface StoredOrders {
  add(input: Input & { readonly visitor: number }): Promise<number>;
}

/** The usual way to the same end: a call without a state, whose handler reads and writes Redis. */
const stored: System = {
  daemon: ['redis-server', '--bind', '127.0.0.1', '--save', ''],
  serve(address) {
    const redis = new Redis(`redis://${address}`);
    const orders: StoredOrders = {
      async add(input) {
        const key = `order:${input.visitor}`;
        const order = Object.assign(new Order(), JSON.parse((await redis.get(key)) ?? '{}') as object);
        const sum = order.add(input);
        await redis.set(key, JSON.stringify(order));
        return sum;
      },
    };
    return serveOrders(current, orders);
  },
  connect(address) {
    const orders = current.connect<StoredOrders>('orders', { registrars: [address] });
    return Promise.resolve({
      add: (apples, visitor) => orders.add({ apples, visitor }),
      close: () => orders.close(),
    });
  },
};

function brokerOf(nodeID: string, urls: readonly string[]): ServiceBroker {
  const options = { udpDiscovery: false, useHostname: false, gossipPeriod: 1, urls };
  return new ServiceBroker({
    nodeID,
    logLevel: 'error',
    requestTimeout: 10_000,
    transporter: { type: 'TCP', options },
  });
}

/** Over its own TCP transporter, without a broker in between. The state is a variable of the server. */
const moleculer: System = {
  async serve(address) {
    const order = new Order();
    const [port = 0] = await freePorts(1);
    const urls = [`${address}/server`, `127.0.0.1:${port}/client`];
    const broker = brokerOf('server', urls);
    broker.createService({
      name: 'orders',
      actions: { add: ({ params }: Context<Input>) => order.add(params) },
    });
    await broker.start();
    return urls.join();
  },
  async connect(urls) {
    const broker = brokerOf('client', urls.split(','));
    await broker.start();
    await broker.waitForServices('orders', 30_000, 100);
    return { add: (apples) => broker.call('orders.add', { apples }), close: () => broker.stop() };
  },
};

const toJson = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));
const fromJson = (data: Buffer): unknown => JSON.parse(data.toString());
const method = {
  ...{ path: '/orders/add', requestStream: false, responseStream: false },
  ...{
    requestSerialize: toJson,
    requestDeserialize: fromJson,
    responseSerialize: toJson,
    responseDeserialize: fromJson,
  },
};
const definition: ServiceDefinition = { add: method };

/** The state is a variable of the server, and gone with it. */
const grpc: System = {
  async serve() {
    const order = new Order();
    const server = new Server();
    const add: UntypedHandleCall = (call: { request: Input }, answer: (error: null, value: number) => void) =>
      answer(null, order.add(call.request));
    server.addService(definition, { add });
    const port = await new Promise<number>((resolve, reject) =>
      server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) =>
        error === null ? resolve(bound) : reject(error),
      ),
    );
    return `127.0.0.1:${port}`;
  },
  connect(address) {
    const Orders = makeGenericClientConstructor(definition, 'orders');
    const orders = new Orders(address, credentials.createInsecure());
    const add = (apples: number): Promise<number> =>
      new Promise((resolve, reject) =>
        orders.makeUnaryRequest(method.path, toJson, fromJson, { apples }, (error, sum) =>
          error === null ? resolve(Number(sum)) : reject(error),
        ),
      );
    return Promise.resolve({ add, close: () => orders.close() });
  },
};

const json = JSONCodec();

/** As with gRPC; every message passes through nats-server. */
const nats: System = {
  daemon: ['nats-server', '--addr', '127.0.0.1'],
  async serve(address) {
    const order = new Order();
    const connection = await connectToNats({ servers: address, waitOnFirstConnect: true });
    connection.subscribe('orders.add', {
      callback: (_, message) => message.respond(json.encode(order.add(json.decode(message.data) as Input))),
    });
    await connection.flush();
    return address;
  },
  async connect(address) {
    const connection = await connectToNats({ servers: address, waitOnFirstConnect: true });
    const add = async (apples: number): Promise<number> =>
      Number(json.decode((await connection.request('orders.add', json.encode({ apples }))).data));
    return { add, close: () => connection.close() };
  },
};

export const systems = {
  rserpool: rserpool(Order),
  'rserpool, 10 kB of state': rserpool(LargeOrder),
  'rserpool 0.2': rserpool(Order, released('1cb8fd47')),
  'rserpool 0.1': rserpool(Order, released('6cb51ea1')),
  'resume, call, save': resumed,
  'stateless call with Redis': stored,
  moleculer,
  grpc,
  nats,
};
export type SystemName = keyof typeof systems;
