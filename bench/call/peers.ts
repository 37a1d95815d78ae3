// Other systems of RPC. All send JSON, and none encrypts it.
import { Server, ServerCredentials, credentials, makeGenericClientConstructor } from '@grpc/grpc-js';
import type { ServiceDefinition, UntypedHandleCall } from '@grpc/grpc-js';
import { freePorts } from '@rserpool/testkit';
import type { Context } from 'moleculer';
import { JSONCodec, connect as connectToNats } from 'nats';
import { brokerOf } from '../moleculer-broker.ts';
import { answer, withStateAlong } from './shapes.ts';
import type { Request, System } from './shapes.ts';

/** Over its own TCP transporter, without a broker in between. */
const moleculer: System = {
  async serve(address, clientHost) {
    const [port = 0] = await freePorts(1);
    const urls = [`${address}/server`, `${clientHost}:${port}/client`];
    const broker = brokerOf('server', urls);
    broker.createService({
      name: 'shop',
      actions: { answer: ({ params }: Context<Request>) => answer(params) },
    });
    await broker.start();
    return urls.join();
  },
  async connect(urls) {
    const broker = brokerOf('client', urls.split(','));
    await broker.start();
    await broker.waitForServices('shop', 30_000, 100);
    return withStateAlong((request) => broker.call('shop.answer', request));
  },
};

const toJson = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));
const fromJson = (data: Buffer): unknown => JSON.parse(data.toString());
export const jsonMethod = {
  ...{ path: '/shop/answer', requestStream: false, responseStream: false },
  ...{
    requestSerialize: toJson,
    requestDeserialize: fromJson,
    responseSerialize: toJson,
    responseDeserialize: fromJson,
  },
};
const definition: ServiceDefinition = { answer: jsonMethod };

const grpc: System = {
  async serve(address) {
    const server = new Server();
    const handle: UntypedHandleCall = (
      call: { request: Request },
      respond: (error: null, value: unknown) => void,
    ) => respond(null, answer(call.request));
    server.addService(definition, { answer: handle });
    await new Promise<number>((resolve, reject) =>
      server.bindAsync(address, ServerCredentials.createInsecure(), (error, bound) =>
        error === null ? resolve(bound) : reject(error),
      ),
    );
    return address;
  },
  connect(address) {
    const Shop = makeGenericClientConstructor(definition, 'shop');
    const shop = new Shop(address, credentials.createInsecure());
    const call = (request: Request): Promise<unknown> =>
      new Promise((resolve, reject) =>
        shop.makeUnaryRequest(jsonMethod.path, toJson, fromJson, request, (error, value) =>
          error === null ? resolve(value) : reject(error),
        ),
      );
    return Promise.resolve(withStateAlong(call));
  },
};

const json = JSONCodec();

/** Every message passes through nats-server. */
const nats: System = {
  daemon: (host) => ['nats-server', '--addr', host],
  async serve(address) {
    const connection = await connectToNats({ servers: address, waitOnFirstConnect: true });
    connection.subscribe('shop.answer', {
      callback: (_, message) => message.respond(json.encode(answer(json.decode(message.data) as Request))),
    });
    await connection.flush();
    return address;
  },
  async connect(address) {
    const connection = await connectToNats({ servers: address, waitOnFirstConnect: true });
    return withStateAlong(async (request) => {
      const { data } = await connection.request('shop.answer', json.encode(request), { timeout: 10_000 });
      return json.decode(data);
    });
  },
};

export const peers = { moleculer, grpc, nats };
