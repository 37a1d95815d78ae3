/** Lets only so many go ahead at once, in the order in which they come. */
export class Turns {
  readonly #waiting: (() => void)[] = [];
  #free: number;

  constructor(atOnce = 1) {
    this.#free = atOnce;
  }

  async take<T>(work: () => Promise<T>): Promise<T> {
    if (this.#free-- <= 0) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    return work().finally(() => {
      this.#free++;
      this.#waiting.shift()?.();
    });
  }
}
