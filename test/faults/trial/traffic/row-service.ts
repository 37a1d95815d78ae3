// A resumable service that commits in batches. Its state is the hash chain of a session's rows.
import { setTimeout as sleep } from 'node:timers/promises';
import type { ServedSession } from 'rserpool';
import { emptyChain, extended } from './chain-service.ts';

export const rowPool = 'rows';
/** A request for the state, which it does not change. */
export const stateQuery = '?';
export const maxBatchRows = 25;
const rowWorkMs = 3;

export async function serveRows(session: ServedSession, onWork: () => void): Promise<void> {
  session.on('drain', () => void session.close()); // ends a partial batch, and moves the session
  let chain = session.state ? Buffer.from(session.state).toString() : emptyChain;
  for await (const batch of session.batches({ maxMessages: maxBatchRows, maxWaitMs: 20 })) {
    onWork();
    const texts = batch.map((message) => message.text());
    chain = texts.filter((text) => text !== stateQuery).reduce(extended, chain);
    await sleep(rowWorkMs * batch.length);
    const reply = texts.at(-1) === stateQuery ? chain : undefined;
    await session.commit(batch, { state: Buffer.from(chain), reply });
  }
}
