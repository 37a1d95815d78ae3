// Moleculer on its defaults, with our timeout.
import { Readable } from 'node:stream';
import type { Context } from 'moleculer';
import { brokerOf } from '../moleculer-broker.ts';
import { items, methodsOf } from './kinds.ts';
import type { Row, System } from './kinds.ts';

function urlsOf({ serverPorts, clientPort }: Row): string[] {
  const servers = serverPorts.map((port, index) => `127.0.0.1:${port}/server${index}`);
  return [...servers, `127.0.0.1:${clientPort}/client`];
}

export const system: System = {
  async serve(row, serverIndex, work) {
    const broker = brokerOf(`server${serverIndex}`, urlsOf(row));
    const action = async ({ params }: Context<{ id: number }>): Promise<unknown> => {
      await work(params.id);
      return row.kind === 'streams' ? Readable.from(items) : 'done';
    };
    const actions = Object.fromEntries(methodsOf(row.kind).map((method) => [method, action]));
    broker.createService({ name: 'shop', actions });
    // Only its own service shows the client that this server has joined.
    broker.createService({ name: `server${serverIndex}` });
    await broker.start();
  },
  async connect(row) {
    const broker = brokerOf('client', urlsOf(row));
    await broker.start();
    const servers = row.serverPorts.map((_, index) => `server${index}`);
    await broker.waitForServices(servers, 60_000, 100);
    return {
      async call(method, id) {
        const answer: unknown = await broker.call(`shop.${method}`, { id }, { timeout: row.timeoutMs });
        return answer instanceof Readable ? answer.toArray() : answer;
      },
      codeOf(error) {
        const { name } = error as Error;
        return { RequestTimeoutError: 'timeout', QueueIsFullError: 'overloaded' }[name] ?? name;
      },
    };
  },
};
