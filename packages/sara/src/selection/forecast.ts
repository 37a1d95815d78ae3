/** How many reports of the load a forecast looks at. */
const samples = 4;

/** The short-term load forecast of the paper on SARA (section III.C), which Shell and SA2C share. */
export class Forecast {
  /** Equation 8: the line's value, and the last load instead as far as the last forecast was wrong. */
  load = 0;
  readonly #history: number[] = [];
  #foreseen: number | undefined;

  observe(load: number): void {
    // Equation 7 divides by the load, which can be 0.
    const error =
      this.#foreseen === undefined ? 1 : Math.min(1, Math.abs(this.#foreseen - load) / Math.max(load, 0.01));
    this.#history.push(load);
    if (this.#history.length > samples) this.#history.shift();
    this.#foreseen = nextOnLine(this.#history);
    this.load = (1 - error) * this.#foreseen + error * load;
  }
}

/** Equation 6: linear regression, one step further. */
function nextOnLine(values: readonly number[]): number {
  const centre = (values.length - 1) / 2;
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
  const rise = values.reduce((sum, value, index) => sum + (index - centre) * value, 0);
  const width = values.reduce((sum, _value, index) => sum + (index - centre) ** 2, 0);
  return width === 0 ? mean : Math.max(0, mean + (rise / width) * (values.length - centre));
}
