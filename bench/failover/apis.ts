// The same counter, whose state survives a failover, as calls and as a message session.
import { PoolElement, PoolUser } from 'rserpool';
import { connect, serve } from 'rserpool/rpc';
import type { Log, NetworkOptions, ServedSession } from 'rserpool';

interface Options extends Pick<NetworkOptions, 'transport' | 'tls'> {
  readonly registrars: readonly string[];
  readonly log: Log;
}

/** Adds one. @returns the session's new count */
export type Counter = () => Promise<number>;

export interface Client {
  open(): Promise<Counter>;
  close(): Promise<void>;
}

interface Api {
  serve(options: Options): Promise<unknown>;
  connect(options: Options): Client;
}

const pool = 'counters';
const key = 'ab'.repeat(32);
const policy = { name: 'round-robin' } as const;

class CounterService {
  count = 0;

  add(): number {
    return ++this.count;
  }
}

const calls: Api = {
  serve: (options) => serve(pool, CounterService, { ...options, methods: ['add'], policy, key }),
  connect(options) {
    const client = connect<typeof CounterService>(pool, options);
    return {
      open() {
        const session = client.session();
        return Promise.resolve(() => session.add());
      },
      close: () => client.close(),
    };
  },
};

/** Requests are numbered, so that one that arrives twice counts once. */
async function serveCounter(session: ServedSession): Promise<void> {
  let count = 0;
  session.on('state', (saved) => (count = Number(Buffer.from(saved).toString())));
  for await (const request of session) {
    if (Number(request.text()) > count) count += 1;
    session.saveState(Buffer.from(String(count)));
    await session.send(String(count));
  }
}

const cookies = { keys: new Map([[1, Buffer.from(key, 'hex')]]), sealingKeyId: 1 };

const messages: Api = {
  serve: (options) =>
    PoolElement.register({ ...options, pool, policy, cookies, commits: false, serve: serveCounter }),
  connect(options) {
    const user = new PoolUser(options);
    return {
      async open() {
        const session = await user.openSession(pool, { commits: false });
        let requests = 0;
        return async () => Number((await session.request(String(++requests))).text());
      },
      close: () => user.close(),
    };
  },
};

export const apis = { calls, messages };
export type ApiName = keyof typeof apis;
