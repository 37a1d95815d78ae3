import { fileURLToPath } from 'node:url';
import { Subprocess } from '@rserpool/runtime/subprocess';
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
  readonly #child: Subprocess<SiteAnswer>;
  #lastId = 0;
  #isKilled = false;

  /** @param onFailure it has ended by itself; its calls are never answered */
  constructor(region: number, onFailure: (text: string) => void) {
    const program = fileURLToPath(new URL('./measurement-site.js', import.meta.url));
    this.#child = new Subprocess([process.execPath, program, String(region)], {
      ...{ stdin: 'ignore', stdout: 'ignore', ipc: true, keptLines: 30 },
      detached: true, // so that Ctrl-C reaches only this process, and is not taken for a failure
    });
    void this.#child.ended.then(({ code, signal }) => {
      const errors = this.#child.stderr.items.join('\n');
      if (!this.#isKilled)
        onFailure(`a process in ${regions[region]} has ended (${signal ?? code}) ${errors}`.trim());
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
    this.#child.send({ id, method, parameters } satisfies SiteCall);
    return new Promise((resolve) => {
      this.#child.messages
        .take((answer) => answer.id === id)
        .then(
          ({ result }) => resolve(result as Awaited<ReturnType<Site[Method]>>),
          () => undefined, // `onFailure` tells of the end
        );
    });
  }

  /** As a power failure would. Resolves when it has gone. */
  async kill(): Promise<void> {
    this.#isKilled = true;
    await this.#child.stop('SIGKILL');
  }
}
