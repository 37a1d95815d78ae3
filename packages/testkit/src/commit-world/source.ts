import type { SavedSession } from '@rserpool/pool-engine/internal';
import type { Draw } from '../mixed-world/draw.ts';
import { emptyChain, extended } from './chain.ts';
import type { Chain, Link } from './chain.ts';

/**
 * A file of rows that one session after another sends, and the tokens that were stored for it. It outlives the clients' processes, and it is
 * the oracle: it computes the state for each position from the rows alone.
 */
export class Source {
  readonly name: string;
  /** The position of a row is its index, so that 0 occurs. */
  readonly rows: readonly Link[];
  /** Oldest first. */
  readonly tokens: SavedSession[] = [];

  constructor(name: string, rowCount: number, draw: Draw) {
    this.name = name;
    this.rows = Array.from({ length: rowCount }, (_, index) => ({
      id: index + 1,
      kind: draw.oneOf('write', 'write', 'write', 'read'),
      batchSize: 0,
      replyBytes: 0,
    }));
  }

  /** The state that includes each row up to the token's position, once and in order. */
  stateAt(token: SavedSession): Chain {
    return this.rows.slice(0, nextRowOf(token)).reduce(extended, emptyChain);
  }
}

/** The index of the first row that a token lacks. */
export function nextRowOf({ position }: SavedSession): number {
  return position === undefined ? 0 : Number(position) + 1;
}
