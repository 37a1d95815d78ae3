import { setTimeout as sleep } from 'node:timers/promises';
import type { Program } from './programs.ts';
import { rowCount } from './servers.ts';

/** With this time for each write, the rows of a long backlog outlast a drain. */
const longWriteMs = 110;

/** Counts the writes of both servers. It holds the first server at one row, so that each run's session ends at the same point. */
export class Database {
  readonly written: number[] = [];
  /** The first server's process. */
  process: 'running' | 'exited' = 'running';
  /** The first server's session: 'closed' at the server, and then 'left' by the client. */
  session: 'open' | 'closed' | 'left' = 'open';
  failsNextWrite = false;
  readonly #backlog: Program['backlog'];
  readonly #heldRow: number;

  constructor(backlog: Program['backlog']) {
    this.#backlog = backlog;
    this.#heldRow = {
      none: rowCount,
      short: rowCount - 5,
      long: 10,
      stuck: 10,
      'stuck-in-first': 0,
      'stuck-in-last': rowCount - 1,
    }[backlog];
  }

  get hasReachedHeldRow(): boolean {
    return this.written.length >= this.#heldRow;
  }

  async writeAtFirstServer(row: number): Promise<void> {
    if (row >= this.#heldRow && row < rowCount) {
      while (this.#isHolding) await sleep(50);
      await sleep(this.#backlog === 'long' && this.session !== 'left' ? longWriteMs : 5);
    }
    if (this.process === 'exited') await new Promise(() => undefined);
    this.written.push(row);
    if (this.failsNextWrite) throw new Error('The connection to the database broke after the write.');
  }

  get #isHolding(): boolean {
    if (this.failsNextWrite) return false;
    return this.#backlog.startsWith('stuck') ? this.session !== 'left' : this.session === 'open';
  }
}
