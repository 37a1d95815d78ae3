import { EventEmitter } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Log } from '@rserpool/pool';
import { ProblemLog } from '../../problem-log.ts';
import { Helper } from './helper-process.ts';

/** How long after its end `nft` is started again. */
const restartMs = 500;
/** Its answer is one line, and comes when all commands before it have been carried out. */
const question = 'describe ip ttl';
const answerEnd = /^payload expression.*\n/m;

export interface NftTableOptions {
  /** Commands that create the table. */
  readonly create: string;
  /** Runs before each start of `nft`. If it fails, so does that start. */
  readonly prepare?: () => Promise<void>;
  /** The table is there, and empty: at the start, and again if `nft` has ended. */
  readonly onCreated: () => void;
  readonly log: Log;
}

/**
 * A table of nftables. It belongs to `nft`, so the kernel removes it when that ends. `nft` ends with this process, however that ends.
 * If `nft` ends earlier or rejects a command, the table is created again. The event `change` says that {@link owner} has changed.
 */
export class NftTable extends EventEmitter<{ change: [] }> {
  static override readonly name = `netdev sara-${process.pid}`;
  readonly #options: NftTableOptions;
  readonly #problems: ProblemLog;
  /** The `nft` that takes commands. */
  #nft: Helper | undefined;
  #owner: Helper | undefined;
  /** Not told yet. */
  readonly #commands: string[] = [];
  #settled: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  constructor(options: NftTableOptions) {
    super();
    this.#options = options;
    this.#problems = new ProblemLog(options.log, 'use nftables');
  }

  /** The `nft` that owns the table, once that is complete; undefined while the table is created again. */
  get owner(): Helper | undefined {
    return this.#owner;
  }

  /** Why the table has no {@link owner}. */
  get problem(): string | undefined {
    return this.#problems.problem;
  }

  /** @throws Error that says what is missing */
  async start(): Promise<void> {
    const { prepare, onCreated } = this.#options;
    await prepare?.();
    const nft = await this.#create();
    if (this.#isClosed) {
      nft.close();
      return;
    }
    this.#nft = nft;
    this.#commands.length = 0;
    void nft.ended.then((reason) => this.#onEnded(reason));
    onCreated();
    await this.#settled;
    if (this.#nft !== nft || nft.hasEnded) return;
    this.#owner = nft;
    this.#problems.onSuccess();
    this.emit('change');
  }

  /** All that happens in one turn goes into one transaction. While `nft` restarts, commands are dropped: `onCreated` tells all again. */
  tell(commands: readonly string[]): void {
    if (this.#nft === undefined || commands.length === 0) return;
    if (this.#commands.length === 0)
      this.#settled = nextTurn().then(() =>
        this.#nft?.ask(`${this.#commands.splice(0).join('; ')}\n${question}`),
      );
    for (const command of commands) this.#commands.push(command);
  }

  /** @returns what a command prints, after all that the kernel has been told; empty while `nft` restarts */
  async ask(command: string): Promise<string> {
    await this.#settled;
    return (await this.#nft?.ask(`${command}\n${question}`)) ?? '';
  }

  /** Resolves when the kernel does all that it has been told. */
  async settled(): Promise<void> {
    await this.#settled;
  }

  /** Gives the table up, and creates it again once its `nft` has exited. */
  recreate(reason: string): void {
    if (this.#nft === undefined) return;
    this.#nft.close();
    this.#nft = this.#owner = undefined;
    this.#problems.onFailure(reason);
    this.emit('change');
  }

  close(): void {
    this.#isClosed = true;
    this.#nft?.close();
    this.#nft = this.#owner = undefined;
  }

  async #create(): Promise<Helper> {
    const { create } = this.#options;
    const complaints: string[] = [];
    let onComplaint = (line: string): void => {
      complaints.push(line);
      nft.close(); // it prints the rest, and exits
    };
    // Without a home, nft neither loads nor saves a history of its commands.
    const nft = await Helper.start('export HOME=/dev/null; exec nft -i', {
      answerEnd,
      onComplaint: (line) => onComplaint(line),
    });
    const answer = await nft.ask(`${create}\n${question}`);
    await nextTurn(); // it complains before it answers
    if (answer === undefined || complaints.length > 0) {
      const ending = await nft.ended;
      throw creationError(create, complaints.length > 0 ? complaints : [ending]);
    }
    onComplaint = (line) => {
      if (this.#nft === nft) this.recreate(line);
    };
    return nft;
  }

  #onEnded(reason: string): void {
    this.recreate(`nft has exited: ${reason}`);
    this.#restartLater();
  }

  #restartLater(): void {
    const restart = (): void => {
      if (this.#isClosed) return;
      this.start().catch((error: unknown) => {
        this.#problems.onFailure(error);
        this.#restartLater();
      });
    };
    setTimeout(restart, restartMs).unref();
  }
}

/** @param complaints lines of `nft`, which prints a cause and then the command that has failed */
function creationError(commands: string, [cause = '', command = '']: readonly string[]): Error {
  const isRejected =
    command !== '' && commands.includes(command) && !/not permitted|permission denied/i.test(cause);
  return new Error(
    isRejected
      ? `the kernel cannot relay packets, because nftables rejects '${command}': ${cause}`
      : `the kernel cannot relay packets, for which it needs nftables, and root or CAP_NET_ADMIN: ${cause}`,
  );
}
