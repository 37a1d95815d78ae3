// A service with commits. Its state is a hash chain, so a lost, repeated or reordered message changes every later reply.
import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ApplicationMessage, ServedSession } from 'rserpool';

export const chainPool = 'chains';

/** What a message asks of the server, as JSON. */
export interface Link {
  readonly text: string;
  /** The server commits if it now has this many uncommitted messages. */
  readonly batchSize: number;
  /** How long such a commit takes. */
  readonly workMs: number;
  readonly replyBytes: number;
}

/** A chain is the number of its messages, and their hash. */
export const emptyChain = '0';

export function extended(chain: string, message: string): string {
  return `${lengthOf(chain) + 1}:${createHash('sha256').update(chain).update(message).digest('hex')}`;
}

export function lengthOf(chain: string): number {
  return Number.parseInt(chain);
}

/** Each commit's reply is the chain, padded with spaces. No timer ends a batch. */
export async function serveChain(session: ServedSession, onWork: () => void): Promise<void> {
  let chain = session.state ? Buffer.from(session.state).toString() : emptyChain;
  const batch: ApplicationMessage[] = [];
  const commit = async ({ workMs, replyBytes }: Link): Promise<void> => {
    await sleep(workMs);
    await session.commit(batch.splice(0), { state: Buffer.from(chain), reply: chain.padEnd(replyBytes) });
  };
  let link: Link | undefined;
  try {
    for await (const message of session) {
      onWork();
      chain = extended(chain, message.text());
      link = JSON.parse(message.text()) as Link;
      if (batch.push(message) >= link.batchSize) await commit(link);
    }
  } finally {
    if (link !== undefined && batch.length > 0) await commit(link); // also in a drain
  }
}
