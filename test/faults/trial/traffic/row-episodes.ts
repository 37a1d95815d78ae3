// Feeds: lists of rows that one session with commits delivers, over as many lives of its client as that takes.
import { hash } from 'node:crypto';
import type { PoolUser } from 'rserpool';
import type { Draw } from '../draw.ts';
import { nowMs } from '../events.ts';
import type { Report } from '../events.ts';
import { emptyChain, extended } from './chain-service.ts';
import { patienceMs } from './examiner.ts';
import type { Episode } from './examiner.ts';
import { maxBatchRows, rowPool, stateQuery } from './row-service.ts';

/** The token is stored after this share of the commits, so a kill usually leaves one that the servers have gone past. */
const storedShare = 0.25;

export interface Checkpoint {
  readonly token: string;
  /** What `session.position` was. Only the check uses it; the feed continues at the token's own position. */
  readonly position: number;
}

export interface Feed {
  readonly name: string;
  /** The last one that an earlier life has stored. */
  readonly checkpoint: Checkpoint | undefined;
  store(checkpoint: Checkpoint): void;
}

/** Every life must pass the same `draw` for a feed. The expected state comes from the rows alone, and from no token or position. */
export function feedEpisode(user: PoolUser, feed: Feed, report: (what: Report) => void): Episode {
  async function deliver(rows: readonly string[], draw: Draw, onProgress: () => void): Promise<string> {
    const session = await user.openSession(rowPool, {
      commits: true,
      from: feed.checkpoint?.token,
      source: hash('sha256', rows.join('\n')),
      maxQueuedMessages: draw.oneOf([maxBatchRows - 5, 100, 1_000]), // with the first, the timer ends each batch
      timeoutMs: Infinity,
      waitForPool: true, // registrars return empty from their outage
      commitTimeoutMs: patienceMs,
    });
    const position = (): number => Number(session.position ?? 0);
    const [start, stored] = [position(), feed.checkpoint?.position ?? 0];
    report({ event: 'feed', stage: 'opened', name: feed.name, position: start });
    session.on('cookie', () => {
      onProgress();
      report({ event: 'feed', stage: 'committed', name: feed.name, position: position() });
      if (draw.chance(storedShare)) feed.store({ token: session.save(), position: position() });
    });
    session.on('disconnect', ({ from, reason }) =>
      report({ event: 'left', elementId: from.elementId, reason, sinceMs: nowMs() }),
    );
    for (const [index, row] of rows.entries())
      if (index >= start) await session.send(row, { position: index + 1 });
    const state = (await session.request(stateQuery, { timeoutMs: Infinity })).text();
    await session.close();
    return start === stored ? state : `a start at row ${start}, from a token of row ${stored}`;
  }

  return async (exam, draw) => {
    const rows = Array.from({ length: draw.integer(400, 900) }, () => String(draw.nextUint32()));
    await exam.same(
      { pool: rowPool, text: `${rows.length} rows, from row ${feed.checkpoint?.position ?? 0}` },
      (onProgress) => deliver(rows, draw, onProgress),
      () => rows.reduce(extended, emptyChain),
    );
    report({ event: 'feed', stage: 'verified', name: feed.name, position: rows.length });
  };
}
