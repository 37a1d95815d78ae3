import { fork } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { regions } from './setup.ts';
import type { Site } from './site.ts';

export interface SiteCall {
  readonly id: number;
  readonly method: keyof Site;
  readonly parameters: readonly unknown[];
}

export interface SiteAnswer {
  readonly id: number;
  readonly result: unknown;
}

/** A {@link Site} in a child process, which exits when this process does. */
export class SiteProcess {
  readonly #child: ChildProcess;
  readonly #exited: Promise<unknown>;
  readonly #waiting = new Map<number, (result: unknown) => void>();
  #lastId = 0;
  #isKilled = false;

  /** @param onFailure it has ended by itself; its calls are never answered */
  constructor(region: number, onFailure: (text: string) => void) {
    const options = {
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'] satisfies ('ignore' | 'pipe' | 'ipc')[],
      execArgv: [],
      detached: true, // so that Ctrl-C reaches only this process, and is not taken for a failure
      windowsHide: true,
    };
    this.#child = fork(new URL('./measurement-site.js', import.meta.url), [String(region)], options);
    let errors = '';
    this.#child.stderr?.on('data', (data: Buffer) => (errors = (errors + data.toString()).slice(-2_000)));
    this.#child.on('error', (error) => (errors += error.message));
    this.#child.on('message', ({ id, result }: SiteAnswer) => {
      this.#waiting.get(id)?.(result);
      this.#waiting.delete(id);
    });
    this.#exited = new Promise((resolve) => {
      this.#child.once('close', (code, signal) => {
        if (!this.#isKilled)
          onFailure(`a process in ${regions[region]} has ended (${signal ?? code}) ${errors}`.trim());
        resolve(undefined);
      });
    });
  }

  get isKilled(): boolean {
    return this.#isKilled;
  }

  call<Method extends keyof Site>(
    method: Method,
    ...parameters: Parameters<Site[Method]>
  ): Promise<Awaited<ReturnType<Site[Method]>>> {
    const id = ++this.#lastId;
    return new Promise((resolve) => {
      this.#waiting.set(id, resolve as (result: unknown) => void);
      this.#child.send({ id, method, parameters } satisfies SiteCall);
    });
  }

  /** As a power failure would. Resolves when it has gone. */
  async kill(): Promise<void> {
    this.#isKilled = true;
    this.#child.kill('SIGKILL');
    await this.#exited;
  }
}
