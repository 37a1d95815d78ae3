// One process that is a server in every pool, and answers with its name.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { PoolElement } from 'rserpool';
import { serve } from 'rserpool/rpc';
import { chosenKinds, networkOf } from './pools.ts';
import type { Kind } from './pools.ts';

const [name = '', host = ''] = process.argv.slice(2);
const port = 7000 + Number(name.slice(1));
// Only the wait for the first registration is longer than its default, because many processes start at once.
const common = { policy: { name: 'round-robin' }, timeoutMs: 60_000 } as const;
const listen = `${host}:0`;

const starts: Record<Kind, (options: ReturnType<typeof networkOf> & typeof common) => Promise<unknown>> = {
  sessions: (options) =>
    PoolElement.register({
      ...options,
      pool: 'sessions',
      listen,
      commits: false,
      serve: async (session) => {
        for await (const message of session) await session.send(message.text().replace('?', name));
      },
    }),
  commits: (options) =>
    PoolElement.register({
      ...options,
      pool: 'commits',
      listen,
      commits: true,
      serve: async (session) => {
        for await (const message of session) await session.commit(message, { reply: name });
      },
    }),
  calls: (options) =>
    serve('calls', { who: () => name }, { ...options, listen, methods: ['who'], key: 'ab'.repeat(32) }),
  gateway: async (options) => {
    const web = createServer((_request, response) => response.setHeader('connection', 'close').end(name));
    await once(web.listen(port, host), 'listening');
    return PoolElement.register({ ...options, pool: 'gateway', service: `tcp://${host}:${port}` });
  },
  sara: async (options) => {
    const { AnsweringServer } = await import('@rserpool/sara');
    await AnsweringServer.start({ host, port }, name, () => undefined);
    return PoolElement.register({ ...options, pool: 'sara', service: `udp://${host}:${port}` });
  },
  run: async (options) => {
    const { serveScripting } = await import('@rserpool/jobs');
    return serveScripting({ ...options, pool: 'run', listen, jobs: 1, allowUnsigned: true });
  },
};
await Promise.all(chosenKinds.map((kind) => starts[kind]({ ...common, ...networkOf(kind) })));
console.log(JSON.stringify({ event: 'ready' }));
