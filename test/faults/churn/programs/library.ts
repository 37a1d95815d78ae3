// The long-lived roles of the library. Clients pass on what they get over HTTP.
//   node library.js ROLE [PORT [PLANTED_LEAK]]
import { openSync } from 'node:fs';
import { createServer } from 'node:http';
import { PoolElement, PoolUser } from 'rserpool';
import type { PoolElementParameter } from 'rserpool';
import { connect, serve } from 'rserpool/rpc';

const [role = '', port, plant = ''] = process.argv.slice(2);

class Counter {
  total = 0;

  add(amount: number): number {
    return (this.total += amount);
  }
}

/** Like an application's signal for its shutdown, this one outlives all requests. */
const { signal } = new AbortController();
const leaked = new Map<number, unknown>();

/** Each keeps something of a server for ever. The last two are rare, so that the heap does not give them away. */
const plants: Record<string, (server: PoolElementParameter) => void> = {
  heapBytes: (server) => leaked.set(server.elementId, server),
  descriptors: ({ elementId }) => elementId % 50 === 0 && openSync('/dev/null', 'r'),
  timers: ({ elementId }) => elementId % 50 === 0 && setInterval(() => undefined, 60_000).unref(),
};

const roles: Record<string, () => unknown> = {
  serve: () => serve('counters', Counter, { methods: ['add'], timeoutMs: Infinity }),

  element: () =>
    PoolElement.register({
      pool: 'echo',
      timeoutMs: Infinity,
      commits: false,
      async serve(session) {
        for await (const message of session) await session.send(message.data);
      },
    }),

  connect() {
    const client = connect<{ who(input: null): string }>('churn');
    answerRequests(() => client.who(null, { signal }));
  },

  user() {
    const user = new PoolUser();
    answerRequests(async () => {
      await using session = await user.openSession('churn', { commits: false, signal, timeoutMs: 5_000 });
      return (await session.request('who', { signal })).text();
    });
  },

  async watch() {
    let ids: number[] = [];
    answerRequests(() => Promise.resolve(JSON.stringify(ids)));
    for await (const servers of new PoolUser().watch('churn', { signal })) {
      for (const server of servers) if (!ids.includes(server.elementId)) plants[plant]?.(server);
      ids = servers.map(({ elementId }) => elementId);
    }
  },
};

function answerRequests(answer: () => Promise<string>): void {
  createServer((_request, response) => {
    answer().then(
      (text) => response.end(text),
      (error: unknown) => response.writeHead(503).end(String(error)),
    );
  }).listen(Number(port), '127.0.0.1');
}

await roles[role]?.();
