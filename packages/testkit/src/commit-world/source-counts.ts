export const noSourceCounts = {
  /** Sources whose final state was checked. */
  finishedSources: 0,
  checkedTokens: 0,
  /** Sessions whose process was killed while they had uncommitted messages. */
  killedWithUncommitted: 0,
  resumedFromNewest: 0,
  resumedFromOlder: 0,
  /** Resumed from a token that was saved before the first commit with a state. */
  resumedWithoutState: 0,
  /** Connections to the server that is not resumable, while a session resumes. */
  notResumableTried: 0,
  /** Failovers of resumed sessions to that server. */
  movedToNotResumable: 0,
  /** Tokens of a removed key that opened no session. */
  refusedTokens: 0,
  fullBatches: 0,
  /** Partial batches, by what has ended them. */
  batchesByTime: 0,
  batchesByClose: 0,
  batchesByDrain: 0,
  /** Partial batches that were dropped, because no commit would have counted. */
  droppedBatches: 0,
  leftLoops: 0,
  /** Idle sessions that have continued after their key was removed, by where they got the new one. */
  idleStayed: 0,
  idleMoved: 0,
} as const;

export type SourceCounts = Record<keyof typeof noSourceCounts, number>;
