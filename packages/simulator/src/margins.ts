import type { Margins, Reading, Statement } from './experiment.ts';

// Conditions on results, as margins.

export function numbersOf(margins: Margins): number[] {
  return typeof margins === 'number' ? [margins] : margins.flatMap(numbersOf);
}

export function areMet(margins: Margins): boolean {
  return numbersOf(margins).every((margin) => margin > 0);
}

/** @param known why it is not true here, and what is true instead */
export function claim(
  text: string,
  margins: (reading: Reading) => Margins,
  known?: Required<Pick<Statement, 'difference' | 'exception'>>,
): Statement {
  return { text, holds: (reading) => areMet(margins(reading)), margins, ...known };
}

export function above(value: number, limit: number): Margins {
  return value - limit;
}

export function below(value: number, limit: number): Margins {
  return limit - value;
}

export function near(value: number, wanted: number, tolerance: number): Margins {
  return [above(value, wanted - tolerance), below(value, wanted + tolerance)];
}

/** No two differ by as much as the tolerance. */
export function alike(values: readonly number[], tolerance: number): Margins {
  return values.map((one, index) => values.slice(index + 1).map((other) => near(one, other, tolerance)));
}

/** The last is above the first, and none is below the one before it by the tolerance. A point is invisible in a figure. */
export function rising(values: readonly number[], tolerance = 1): Margins {
  const steps = values.slice(1).map((value, index) => above(value, (values[index] ?? NaN) - tolerance));
  return [steps, above(values.at(-1) ?? NaN, values[0] ?? NaN)];
}

export function falling(values: readonly number[], tolerance = 1): Margins {
  return rising(values.toReversed(), tolerance);
}
