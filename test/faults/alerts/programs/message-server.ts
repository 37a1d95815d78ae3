// A server of the pool `apples`, as in docs/rserpool/messages.md. Its argument names the bug of its version, if any.
import { PoolElement } from 'rserpool';
import type { ServedSession } from 'rserpool';
import { log } from './log.ts';

const bug = process.argv[2];

async function serve(session: ServedSession): Promise<void> {
  let total = session.state ? Number(Buffer.from(session.state).toString()) : 0;
  for await (const message of session) {
    if (bug === 'throws') throw new Error('no such table');
    if (bug === 'never-commits') continue;
    total += Number(message.text());
    await session.commit(message, { state: Buffer.from(`${total}`), reply: `${total}` });
  }
}

const server = await PoolElement.register({ pool: 'apples', serve, commits: true, log });
process.once('SIGTERM', () => void server.drain(5_000));
