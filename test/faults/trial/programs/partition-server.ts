// A server of the partition test, in three priority pools: for message sessions, for objects, and for stateless calls.
import { PoolElement } from 'rserpool';
import type { ServedSession } from 'rserpool';
import { serve } from 'rserpool/rpc';
import type { Reply } from '../partitions/operations.ts';

const [server = '', priority = ''] = process.argv.slice(2);
const policy = { name: 'priority', priority: Number(priority) } as const;

/** A request of a message session can arrive twice, so the application skips one that the state includes (docs/rserpool/messages-without-commits.md). */
async function serveMessages(session: ServedSession): Promise<void> {
  let updates: number[] = [];
  session.on('state', (saved) => (updates = JSON.parse(Buffer.from(saved).toString()) as number[]));
  for await (const message of session) {
    const update = Number(message.text());
    if (update !== updates.at(-1)) updates.push(update);
    session.saveState(Buffer.from(JSON.stringify(updates)));
    await session.send(JSON.stringify({ server, updates } satisfies Reply));
  }
}

/** It skips nothing: the library promises that a call changes the state at most once. */
export class Ledger {
  updates: number[] = [];

  add(update: number): Reply {
    this.updates.push(update);
    return { server, updates: this.updates };
  }
}

export const echo = { add: (update: number): Reply => ({ server, updates: [update] }) };

// Only the wait for the first registration is longer than its default, because many processes start at once.
const common = { policy, timeoutMs: 60_000 };
await Promise.all([
  PoolElement.register({ ...common, pool: 'messages', commits: false, serve: serveMessages }),
  serve('ledgers', Ledger, { ...common, methods: ['add'] }),
  serve('echoes', echo, { ...common, methods: ['add'] }),
]);
console.log(JSON.stringify({ event: 'ready' }));
