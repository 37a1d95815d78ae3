// The roles of the library, with its default log. Clients pass on what they get over HTTP.
//   node library.js ROLE
import { createServer } from 'node:http';
import { PoolElement, PoolUser, Registrar } from 'rserpool';
import { connect, serve } from 'rserpool/rpc';
import { pool, ports } from '../row.ts';

/** Its methods are a job's to call. `fail` makes the library write to the log. */
class Counter {
  total = 0;

  add(amount: number): number {
    return (this.total += amount);
  }

  fail(text: string): never {
    throw new Error(text);
  }
}

const waitsForRegistrar = { timeoutMs: Infinity };

const roles: Record<string, () => Promise<unknown> | undefined> = {
  registrar: () => Registrar.start({ asap: '0.0.0.0:3863', enrp: '0.0.0.0:9901' }),

  serve: () =>
    serve(pool, Counter, {
      ...waitsForRegistrar,
      methods: ['add', 'fail'],
      probes: `0.0.0.0:${ports.metrics}`,
    }),

  element: () =>
    PoolElement.register({
      ...waitsForRegistrar,
      pool,
      commits: false,
      async serve(session) {
        for await (const message of session) {
          if (message.text().startsWith('fail')) throw new Error(message.text());
          await session.send(message.data);
        }
      },
    }),

  connect() {
    // One session lasts through all jobs.
    const session = connect<new () => { who(): string }>(pool).session();
    answerRequests(() => session.who());
  },

  user() {
    const user = new PoolUser();
    answerRequests(async () => {
      const session = await user.openSession(pool, { commits: false });
      try {
        return (await session.request('hello')).text();
      } finally {
        void session.close();
      }
    });
  },

  async handler() {
    const { handler, nodeListener } = await import('rserpool/rpc/handler');
    const route = handler(Counter, { pool, methods: ['add', 'fail'] });
    listen(createServer(nodeListener(route)));
  },
};

function answerRequests(answer: () => Promise<string>): void {
  const server = createServer((_request, response) => {
    answer().then(
      (text) => response.end(text),
      (error: unknown) => response.writeHead(503).end(String(error)),
    );
  });
  listen(server);
}

function listen(server: ReturnType<typeof createServer>): void {
  server.on('error', (error) => {
    if (!server.listening) failToStart(error);
  });
  server.listen(ports.service, '0.0.0.0');
}

function failToStart(error: unknown): never {
  console.error(`cannot start: ${String(error)}`);
  process.exit(1);
}

try {
  await roles[process.argv[2] ?? '']?.();
} catch (error) {
  failToStart(error);
}
