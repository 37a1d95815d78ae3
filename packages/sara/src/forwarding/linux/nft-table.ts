import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Log } from 'rserpool';
import { startHelper } from './helper-process.ts';

/** How long after its end `nft` is started again. */
const restartMs = 500;

export interface NftTableOptions {
  /** Commands that create the table. */
  readonly create: string;
  /** The table is there, and empty: at the start, and again if `nft` has ended. */
  readonly onCreated: () => void;
  readonly log: Log;
  /** A shell command, with its arguments, that runs when this process has ended, before the kernel removes the table. */
  readonly last?: readonly [command: string, ...args: readonly string[]];
}

/**
 * A table of nftables. It belongs to `nft`, so the kernel removes it when that ends. `nft` ends with this process, however that ends.
 */
export class NftTable {
  static readonly name = `netdev sara-${process.pid}`;
  readonly #options: NftTableOptions;
  #nft: ChildProcessWithoutNullStreams | undefined;
  /** Not told yet. */
  readonly #commands: string[] = [];
  /** What waits for an answer to its commands, the oldest first. */
  readonly #waiting: ((output: string) => void)[] = [];
  #settled: Promise<void> = Promise.resolve();
  #isClosed = false;

  constructor(options: NftTableOptions) {
    this.#options = options;
  }

  /** @throws Error that says what is missing */
  async start(): Promise<void> {
    const { create, onCreated, log, last } = this.#options;
    const [command, ...args] = last ?? [];
    // Without a home, nft neither loads nor saves a history of its commands.
    const nft = startHelper(
      `export HOME=/dev/null; ${command === undefined ? 'exec' : `{ cat; ${command} > /dev/null 2>&1; } |`} nft -i`,
      ...args,
    );
    const complaint = once(nft.stderr, 'data').then(([text]) => String(text).split('\n', 1)[0]);
    const answer = new Promise<undefined>((resolve) => this.#waiting.push(() => resolve(undefined)));
    let printed = '';
    nft.stdout.on('data', (text) => {
      const outputs = (printed + String(text)).split(/^payload expression.*\n/m);
      printed = outputs.pop() ?? '';
      for (const output of outputs) this.#waiting.shift()?.(output);
    });
    nft.stdin.write(`${create}\n${question}\n`);
    // It complains before it answers.
    const reason = await Promise.race([answer.then(() => nextTurn()), complaint]);
    if (reason !== undefined) {
      nft.stdin.end();
      this.#waiting.length = 0;
      throw new Error(
        `the kernel cannot relay packets, for which it needs nftables, and root or CAP_NET_ADMIN: ${reason}`,
      );
    }
    nft.stderr.on('data', (text) => {
      log('error', 'nftables', { text: String(text) });
      nft.stdin.end(); // the next one gets all that we know
    });
    nft.once('exit', () => this.#onExit());
    this.#nft = nft;
    this.#commands.length = 0;
    onCreated();
    if (this.#isClosed) nft.stdin.end();
  }

  /** All that happens in one turn goes into one transaction. */
  tell(...commands: readonly string[]): void {
    if (this.#commands.length === 0)
      this.#settled = new Promise((resolve) => {
        setImmediate(() => {
          const commands = this.#commands.splice(0).join('; ');
          if (this.#nft === undefined)
            resolve(); // the next one gets all that we know
          else this.#waiting.push(() => resolve());
          this.#nft?.stdin.write(`${commands}\n${question}\n`);
        });
      });
    this.#commands.push(...commands);
  }

  /** @returns what a command prints, after all that the kernel has been told; empty while `nft` restarts */
  async ask(command: string): Promise<string> {
    await this.#settled;
    return new Promise((resolve) => {
      if (this.#nft === undefined) resolve('');
      else this.#waiting.push(resolve);
      this.#nft?.stdin.write(`${command}\n${question}\n`);
    });
  }

  /** Resolves when the kernel does all that it has been told. */
  settled(): Promise<void> {
    return this.#settled;
  }

  close(): void {
    this.#isClosed = true;
    this.#nft?.stdin.end();
  }

  #onExit(): void {
    this.#nft = undefined;
    for (const resolve of this.#waiting.splice(0)) resolve('');
    if (!this.#isClosed) setTimeout(() => void this.#restart(), restartMs).unref();
  }

  async #restart(): Promise<void> {
    if (this.#isClosed) return;
    await this.start().catch((error: unknown) => {
      this.#options.log('error', 'nftables', { text: String(error) });
      this.#onExit();
    });
  }
}

/** Its answer is one line, and comes when all commands before it have been carried out. */
const question = 'describe ip ttl';
