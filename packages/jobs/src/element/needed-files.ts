/** A run that has no session for this time is over. One that has lost its turn asks again at once. */
const absenceMs = 10_000;

/** What the runs at an element still need, and caches keep whatever its size: for each run, the inputs of its latest job. */
export class NeededFiles {
  readonly #runs = new Map<string, { hashes: ReadonlySet<string>; readonly timer: NodeJS.Timeout }>();
  readonly #onRunEnd: () => void;

  constructor(onRunEnd: () => void) {
    this.#onRunEnd = onRunEnd;
  }

  has(sha256: string): boolean {
    return [...this.#runs.values()].some(({ hashes }) => hashes.has(sha256));
  }

  set(run: string, hashes: readonly string[]): void {
    const end = (): void => {
      this.#runs.delete(run);
      this.#onRunEnd();
    };
    const timer = this.#runs.get(run)?.timer.refresh() ?? setTimeout(end, absenceMs).unref();
    this.#runs.set(run, { hashes: new Set(hashes), timer });
  }

  /** The run is still there. */
  renew(run: string): void {
    this.#runs.get(run)?.timer.refresh();
  }
}
