import type { Measure } from './measures.ts';
import type { Scenario } from './scenario.ts';

/** A figure: what is varied, what is drawn, and what its paper says about the result. */
export interface Experiment {
  readonly name: string;
  /** Where it was published. */
  readonly figure: string;
  readonly title: string;
  /** The heading of its plot, if it is not `title`. The terminal always shows `title`. */
  readonly plotTitle?: string;
  /** The setting, for readers who don't know the paper. */
  readonly about: string;
  /** What all runs have in common, beside the defaults. */
  readonly scenario: Partial<Scenario>;
  readonly x: Parameter;
  /** What tells the curves apart: the first by colour and marker, the second by dashes. */
  readonly curves: readonly [Parameter, Parameter?];
  /** Each combination of these gets panels of its own. */
  readonly facets?: readonly Parameter[];
  readonly panels: readonly Panel[];
  readonly statements: readonly Statement[];
  /** Runs of each point, unless the caller asks for others. */
  readonly repetitions?: number;
  /** How it differs from what was published: `lanDelayMs=20`. */
  readonly changes?: readonly string[];
}

export type Value = number | string;

/** Something that is varied. */
export interface Parameter {
  /** The parameter's column name in tables. */
  readonly name: string;
  readonly title: string;
  readonly levels: readonly {
    /** Identifies the level in the terminal, the `.tsv` file and JSON, and for `--vary`. */
    readonly value: Value;
    /** What plots and the HTML report show instead of the value, such as `LU` for `least-used`. */
    readonly label?: string;
    readonly change: Change;
  }[];
}

/** What a value changes in a scenario. That of x sees what the curve has changed. */
type Change = (scenario: Partial<Scenario>) => Partial<Scenario>;

export function vary<const V extends Value>(
  name: string,
  title: string,
  values: readonly V[],
  change: (value: V, scenario: Partial<Scenario>) => Partial<Scenario>,
): Parameter {
  return {
    name,
    title,
    levels: values.map((value) => ({ value, change: (scenario) => change(value, scenario) })),
  };
}

/** Returns the parameter with a label for each of its values. */
export function withLabels(parameter: Parameter, labels: Readonly<Record<Value, string>>): Parameter {
  const levels = parameter.levels.map((level) => ({
    ...level,
    label: labels[level.value] ?? String(level.value),
  }));
  return { ...parameter, levels };
}

/** What plots and reports show for a value. They group points by this text, so a label that two levels share gets the value added. */
export function labelOf({ levels }: Parameter, value: Value | undefined): string {
  const textOf = (level: Parameter['levels'][number]): string => String(level.label ?? level.value);
  const own = levels.find((level) => level.value === value);
  if (own?.label === undefined) return String(value);
  const isShared = levels.some((other) => other !== own && textOf(other) === textOf(own));
  return isShared ? `${textOf(own)} (${value})` : textOf(own);
}

/** The label of each value of a place. */
export function labelsOf(experiment: Experiment, place: Place): string[] {
  return parametersOf(experiment).map((parameter, index) => labelOf(parameter, place[index]));
}

export interface Panel {
  readonly measure: Measure;
  /** The range of the paper's y-axis. It grows if a result lies outside. */
  readonly range: readonly [number, number];
  /** The paper's own number for a place. */
  readonly published?: (place: Place) => number | undefined;
}

export type Reading = Readonly<Record<Measure, MeasureReading>>;

/** Results of a measure. A place in the figure is given by the values of its curve, and then x: `speed('random', 50, 0.1)`. */
export interface MeasureReading {
  /** The mean there. */
  (...place: Place): number;
  /** Whether it is higher at the last place than at the first, and nowhere falls by more than 1. */
  rises(places: readonly Place[]): boolean;
  falls(places: readonly Place[]): boolean;
}

export type Place = readonly Value[];

/** What the paper concludes, as a condition on the results. */
export interface Statement {
  readonly text: string;
  readonly holds: (reading: Reading) => boolean;
  /** The same condition, with the room to spare. */
  readonly margins?: (reading: Reading) => Margins;
  /** Why it is not true of our results, if we know. */
  readonly difference?: string;
  /** What `difference` says about the results. It explains no others. */
  readonly exception?: (reading: Reading) => Margins;
}

/** A condition holds if all these numbers are above 0. Their confidence intervals tell how sure that is. */
export type Margins = number | readonly Margins[];

/** One scenario of an experiment, to be repeated with different seeds. */
export interface Point {
  readonly place: Place;
  readonly scenario: Partial<Scenario>;
}

export function parametersOf({ x, curves, facets = [] }: Experiment): Parameter[] {
  return [...facets, ...curves.filter((parameter) => parameter !== undefined), x];
}

/** All points, curve by curve. */
export function pointsOf(experiment: Experiment): Point[] {
  return parametersOf(experiment).reduce<Point[]>(
    (points, { levels }) =>
      points.flatMap(({ place, scenario }) =>
        levels.map((level) => ({
          place: [...place, level.value],
          scenario: { ...scenario, ...level.change(scenario) },
        })),
      ),
    [{ place: [], scenario: experiment.scenario }],
  );
}
