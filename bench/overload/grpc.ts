// gRPC on its defaults, with our timeout. Its messages are text.
import { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { Client, Server, ServerCredentials, credentials, status } from '@grpc/grpc-js';
import type { ServerWritableStream, ServiceError, sendUnaryData } from '@grpc/grpc-js';
import { items, methodsOf } from './kinds.ts';
import type { System } from './kinds.ts';

const encode = (value: string | number): Buffer => Buffer.from(String(value));
const decode = (data: Buffer): string => data.toString();

export const system: System = {
  async serve({ kind, serverPorts }, serverIndex, work) {
    const server = new Server();
    const answer = (call: { request: string }, respond: sendUnaryData<string>): void =>
      void work(Number(call.request)).then(() => respond(null, 'done'));
    const stream = (call: ServerWritableStream<string, string>): void =>
      void work(Number(call.request)).then(() => Readable.from(items).pipe(call));
    const [handler, type] = kind === 'streams' ? [stream, 'serverStream'] : [answer, 'unary'];
    for (const method of methodsOf(kind)) server.register(`/shop/${method}`, handler, encode, decode, type);
    const bind = promisify(server.bindAsync.bind(server));
    await bind(`127.0.0.1:${serverPorts[serverIndex]}`, ServerCredentials.createInsecure());
  },
  async connect({ kind, serverPorts, timeoutMs }) {
    const target = `ipv4:${serverPorts.map((port) => `127.0.0.1:${port}`).join()}`;
    // By default, gRPC would use only the first server.
    const client = new Client(target, credentials.createInsecure(), {
      'grpc.service_config': JSON.stringify({ loadBalancingConfig: [{ round_robin: {} }] }),
      'grpc.enable_http_proxy': 0,
    });
    await promisify(client.waitForReady.bind(client))(Date.now() + 60_000);
    return {
      call(method, id) {
        const [path, options] = [`/shop/${method}`, { deadline: Date.now() + timeoutMs }];
        if (kind === 'streams')
          return client.makeServerStreamRequest(path, encode, decode, id, options).toArray();
        return new Promise((resolve, reject) =>
          client.makeUnaryRequest(path, encode, decode, id, options, (error, value) =>
            error === null ? resolve(value) : reject(error),
          ),
        );
      },
      codeOf(error) {
        const name = status[(error as ServiceError).code];
        return { DEADLINE_EXCEEDED: 'timeout', RESOURCE_EXHAUSTED: 'overloaded' }[name] ?? name;
      },
    };
  },
};
