import type { Experiment, ReportedFigure } from '@rserpool/simulator';
import type { TabledResult } from '@rserpool/simulator/figures';

export interface WrittenResult extends TabledResult {
  /** Undefined for `sim check`, which writes no files. */
  readonly figure: ReportedFigure | undefined;
  readonly files: readonly string[];
}

interface Actions {
  write(tabled: TabledResult): Promise<WrittenResult>;
  print(written: WrittenResult): void;
}

/** Writes each result as it arrives, and prints the results in the order of the command line, on which scripts rely. */
export class ResultWriter {
  readonly #order: readonly Experiment[];
  readonly #actions: Actions;
  readonly #written = new Map<Experiment, WrittenResult>();
  readonly #printed: WrittenResult[] = [];
  readonly #failure = new AbortController();
  #queue = Promise.resolve();

  constructor(order: readonly Experiment[], actions: Actions) {
    this.#order = order;
    this.#actions = actions;
  }

  /** Fires when a file cannot be written, so that the campaign stops instead of failing hours later. */
  get failed(): AbortSignal {
    return this.#failure.signal;
  }

  add(experiment: Experiment, tabled: TabledResult): void {
    this.#queue = this.#queue.then(async () => {
      this.#written.set(experiment, await this.#actions.write(tabled));
      this.#printInOrder();
    });
    this.#queue.catch((error: unknown) => this.#failure.abort(error));
  }

  /** Waits for all files. @returns the printed results @throws the first error of a write */
  async flush(): Promise<readonly WrittenResult[]> {
    await this.#queue;
    return this.#printed;
  }

  #printInOrder(): void {
    for (const experiment of this.#order.slice(this.#printed.length)) {
      const written = this.#written.get(experiment);
      if (written === undefined) return;
      this.#actions.print(written);
      this.#printed.push(written);
    }
  }
}
