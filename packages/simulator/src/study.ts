import { existsSync } from 'node:fs';
import { basename, dirname, extname, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { messageOf } from '@rserpool/runtime';
import { readPolicySource } from '@rserpool/services/calcapp';
import { parametersOf, pointsOf } from './experiment.ts';
import type { Experiment, Parameter, Value } from './experiment.ts';
import { measures } from './measures.ts';
import type { Measure } from './measures.ts';
import { checkValue, parameterCalled, readParameter } from './parameters.ts';
import { isPolicyFile, scenarioOf } from './scenario.ts';
import type { PolicyFile, Scenario, Workload } from './scenario.ts';
import { shown, valueText } from './value-kinds.ts';

/** A scenario whose policy may be a file with parameters: `./mine.mjs:choices=2`. */
export interface StudyScenario extends Omit<Scenario, 'policy'> {
  readonly policy: Scenario['policy'] | `${PolicyFile}:${string}=${string}`;
}

/** Your own question: the default export of a study file. An {@link Experiment} will do, too. */
export interface Study {
  readonly title?: string;
  readonly scenario?: Partial<StudyScenario>;
  /** Every combination is run. */
  readonly vary?: { readonly [Name in keyof StudyScenario]?: readonly StudyScenario[Name][] };
  /** Default: speed, handlingTime, p95; with a workload handlingTime, p50, p99, failed. */
  readonly measures?: readonly Measure[];
  /** Default 10. */
  readonly repetitions?: number;
}

/** What a command line changes. */
export interface Changes {
  /** `lanDelayMs=20` */
  readonly set: readonly string[];
  /** `users=10,50` */
  readonly vary: readonly string[];
  /** Replaces the generated requests. */
  readonly workload?: Workload;
}

const unchanged: Changes = { set: [], vary: [] };
const mostPoints = 10_000;

/** Imports a study, whose policy files are relative to it. @throws RangeError that names the file */
export async function loadStudy(path: string, changes = unchanged): Promise<Experiment> {
  try {
    if (!existsSync(path)) throw new Error('no such file');
    const { default: study } = (await import(pathToFileURL(path).href)) as { default?: unknown };
    if (typeof study !== 'object' || study === null)
      throw new Error('expected a default export with scenario and vary');
    const folder = dirname(path);
    if (!('x' in study)) return studyOf(basename(path, extname(path)), study, changes, folder);
    return changeExperiment(placedIn(folder, experimentOf(study)), changes);
  } catch (cause) {
    throw new RangeError(`${path}: ${messageOf(cause)}`, { cause });
  }
}

function experimentOf(given: object): Experiment {
  const missing = ['name', 'title', 'scenario', 'curves', 'panels'].find((name) => !(name in given));
  if (missing !== undefined) throw new Error(`expected '${missing}' in an experiment`);
  const experiment = { figure: '', about: '', statements: [], ...given } as unknown as Experiment; // its points are checked later
  for (const { measure } of experiment.panels) checkMeasure(measure);
  return experiment;
}

/**
 * Builds an experiment for `runExperiment`, with a point for each combination of the values in `study.vary`.
 * @throws `RangeError` for an invalid study.
 */
export function studyOf(name: string, study: Study, changes = unchanged, folder = '.'): Experiment {
  const {
    title,
    scenario: given = {},
    vary = {},
    measures: shownMeasures,
    repetitions = 10,
    ...others
  } = study;
  const base = given as Partial<Scenario>; // see PolicyFile
  const [unknown] = Object.keys(others);
  if (unknown !== undefined)
    throw new RangeError(
      `unknown entry '${unknown}': expected title, scenario, vary, measures or repetitions`,
    );
  for (const [key, value] of Object.entries(base)) checkValue(key, value);
  const { set, varied } = readChanges(changes, base);
  const own = Object.entries(vary).map(([key, values]) => parameterOf(key, values, folder));
  const kept = own.filter((each) => !(each.name in set));
  const all = [...new Map([...kept, ...varied].map((each) => [each.name, each])).values()];
  const common = Object.entries({ ...base, ...set }).filter(
    ([key]) => !all.some((each) => each.name === key),
  );
  const scenario = { ...withPolicyIn(folder, base), ...set };
  const fixed = (key: keyof Scenario): Parameter => parameterOf(key, [scenarioOf(scenario)[key]], '.');
  const isNumeric = ({ levels }: Parameter): boolean =>
    levels.every(({ value }) => typeof value === 'number');
  const { workload } = scenario;
  checkVariedConcurrency(scenario, all);
  const x =
    all.findLast(isNumeric) ??
    all.findLast((each) => each.name !== 'policy') ??
    fixed(workload === undefined ? 'targetUtilization' : 'elements');
  const usualMeasures: Measure[] =
    workload === undefined ? ['speed', 'handlingTime', 'p95'] : ['handlingTime', 'p50', 'p99', 'failed'];
  const [first = fixed('policy'), ...rest] = all.filter((each) => each !== x);
  return withinLimits({
    name,
    title: title ?? (all.length === 0 ? name : `Results by ${all.map((each) => each.name).join(' and ')}`),
    figure: common.map(([key, value]) => `${key}=${valueText(value)}`).join(', ') || 'default parameters',
    about: '',
    scenario,
    x,
    curves: [first],
    facets: rest,
    panels: (shownMeasures ?? usualMeasures).map((measure) => ({
      measure: checkMeasure(measure),
      range: [0, 0],
    })),
    statements: [],
    repetitions,
  });
}

/** Each value would also explain the recorded times in another way, so the points would replay different requests. */
function checkVariedConcurrency(
  { workload, recordedConcurrency }: Partial<Scenario>,
  varied: Parameter[],
): void {
  const isVaried = (name: keyof Scenario): boolean => varied.some((each) => each.name === name);
  const isSaid = recordedConcurrency !== undefined || isVaried('recordedConcurrency');
  if (isVaried('concurrency') && !isSaid && (workload?.servers ?? 0) > 0)
    throw new RangeError(
      'concurrency: to vary it, set recordedConcurrency to how the recorded servers worked',
    );
}

/** A figure with other parameters. What its paper says is not judged if it has other points. @throws RangeError */
export function changeExperiment(experiment: Experiment, changes: Changes): Experiment {
  const { set, varied } = readChanges(changes, pointsOf(experiment)[0]?.scenario ?? {}, experiment);
  const own = new Set(parametersOf(experiment).map(({ name }) => name));
  const added = varied.filter(({ name }) => !own.has(name));
  refuseVaried(experiment, set);
  for (const { levels } of added) for (const { change } of levels) refuseVaried(experiment, change({}));
  const replaced = (parameter: Parameter): Parameter => {
    const levels = varied.find(({ name }) => name === parameter.name)?.levels;
    if (levels === undefined) return parameter;
    const labelled = levels.map((level) => {
      const label = parameter.levels.find(({ value }) => value === level.value)?.label;
      return label === undefined ? level : { ...level, label };
    });
    return { ...parameter, levels: labelled };
  };
  const [first, second] = experiment.curves;
  const before = scenarioOf(experiment.scenario);
  const named = [
    ...Object.entries(set).flatMap(([name, value]) =>
      name === 'profile' && value === before.profile ? [] : [`${name}=${valueText(value)}`],
    ),
    ...changes.vary,
  ];
  if (named.length === 0) return experiment;
  return withinLimits({
    ...experiment,
    scenario: { ...experiment.scenario, ...set },
    x: replaced(experiment.x),
    curves: second === undefined ? [replaced(first)] : [replaced(first), replaced(second)],
    facets: [...(experiment.facets ?? []).map(replaced), ...added],
    panels: experiment.panels.map(({ measure, range }) => ({ measure, range })),
    statements: varied.length > 0 ? [] : experiment.statements,
    changes: named,
  });
}

function refuseVaried(experiment: Experiment, set: Partial<Scenario>): void {
  const points = pointsOf({ ...experiment, scenario: { ...experiment.scenario, ...set } });
  for (const [name, value] of Object.entries(set))
    if (points.some(({ scenario }) => !isDeepStrictEqual(scenario[parameterCalled(name)], value)))
      throw new RangeError(`${experiment.name} varies ${name} itself`);
}

function readChanges(
  changes: Changes,
  base: Partial<Scenario>,
  figure?: Experiment,
): { readonly set: Partial<Scenario>; readonly varied: Parameter[] } {
  const [set, vary] = [changes.set.map(splitEntry), changes.vary.map(splitEntry)];
  const names = [...new Set(set.map(([name]) => name)), ...vary.map(([name]) => name)];
  const twice = names.find((name, index) => names.indexOf(name) < index);
  if (twice !== undefined) throw new RangeError(`${twice}: expected either one value or one list of values`);
  const layout = [...set, ...vary].find(
    ([name, text]) => ['elements', 'users'].includes(name) && text.includes('+'),
  );
  const lans = layout?.[1].split(',')[0]?.split('+').length ?? scenarioOf(base).elements.length;
  const parameter = ([name, list]: Entry): Parameter => {
    const texts = list.split(',').map((text) => text.trim());
    const column = figure && parametersOf(figure).find((each) => each.name === name);
    if (column !== undefined && !(name in scenarioOf({}))) return someOf(column, texts);
    const values = texts.map((text) => readParameter(name, text, lans)[parameterCalled(name)]);
    return parameterOf(name, values, '.');
  };
  const changed = set.reduce<Partial<Scenario>>(
    (all, [name, text]) => ({ ...all, ...readParameter(name, text, lans) }),
    changes.workload === undefined ? {} : { workload: changes.workload },
  );
  return { set: changed, varied: vary.map(parameter) };
}

type Entry = readonly [name: string, text: string];

function splitEntry(entry: string): Entry {
  const at = entry.indexOf('=');
  if (at < 1) throw new RangeError(`expected NAME=VALUE, got '${entry}'`);
  return [entry.slice(0, at).trim(), entry.slice(at + 1).trim()];
}

/** A figure's own column with fewer values. */
function someOf(column: Parameter, texts: readonly string[]): Parameter {
  const values = column.levels.map(({ value }) => String(value));
  const other = texts.find((text) => !values.includes(text));
  if (other !== undefined)
    throw new RangeError(`${column.name}: expected some of ${values.join(', ')}, got '${other}'`);
  return { ...column, levels: column.levels.filter(({ value }) => texts.includes(String(value))) };
}

function parameterOf(name: string, values: unknown, folder: string): Parameter {
  if (!Array.isArray(values) || values.length === 0)
    throw new RangeError(`${name}: expected a list of values, got ${shown(values)}`);
  const levels = values.map((value: unknown) => {
    checkValue(name, value);
    const text = valueText(value);
    const label: Value = Number.isNaN(Number(text)) ? text : Number(text);
    return { value: label, change: () => withPolicyIn(folder, { [name]: value }) };
  });
  const twice = levels.find(({ value }, index) => levels.findIndex((each) => each.value === value) < index);
  if (twice !== undefined && name === 'policy' && values.some((value) => typeof value === 'object'))
    throw new RangeError(`policy: expected the path of a file, with its parameters: './mine.mjs:choices=2'`);
  if (twice !== undefined)
    throw new RangeError(`${name}: expected each value once, got ${twice.value} twice`);
  return { name, title: name, levels };
}

function withPolicyIn(folder: string, scenario: Partial<Scenario>): Partial<Scenario> {
  const { policy } = scenario;
  if (folder === '.' || !isPolicyFile(policy)) return scenario;
  const { path } = readPolicySource(policy);
  return { ...scenario, policy: (resolve(folder, path) + policy.slice(path.length)) as PolicyFile }; // it keeps its extension
}

function placedIn(folder: string, experiment: Experiment): Experiment {
  const placed = (parameter: Parameter): Parameter => ({
    ...parameter,
    levels: parameter.levels.map((level) => ({
      ...level,
      change: (scenario) => withPolicyIn(folder, level.change(scenario)),
    })),
  });
  const [first, second] = experiment.curves;
  return {
    ...experiment,
    scenario: withPolicyIn(folder, experiment.scenario),
    x: placed(experiment.x),
    curves: second === undefined ? [placed(first)] : [placed(first), placed(second)],
    facets: experiment.facets?.map(placed) ?? [],
  };
}

function checkMeasure(measure: Measure): Measure {
  if (Object.hasOwn(measures, measure)) return measure;
  throw new RangeError(`unknown measure '${measure}': expected one of ${Object.keys(measures).join(', ')}`);
}

function withinLimits(experiment: Experiment): Experiment {
  const points = parametersOf(experiment).reduce((product, { levels }) => product * levels.length, 1);
  if (points > mostPoints) throw new RangeError(`expected at most ${mostPoints} combinations, got ${points}`);
  return experiment;
}

/** Defaults that probably are not what the experiment means. */
export function hintsOf(experiment: Experiment): string[] {
  const scenarios = pointsOf(experiment).map(({ scenario }) => scenario);
  const isSet = (name: keyof Scenario): boolean => scenarios.some((scenario) => name in scenario);
  const some = (test: (scenario: Scenario) => boolean): boolean => scenarios.map(scenarioOf).some(test);
  const hints: string[] = [];
  if (isSet('workload')) return hints;
  if (
    !isSet('loadPerDistanceMs') &&
    some(({ policy }) => typeof policy === 'string' && policy.endsWith('-dpf'))
  )
    hints.push('loadPerDistanceMs is 0, so distance does not count; the paper uses 1e-5');
  const mayVanish = ({ meanUptimeMs, cleanShutdowns, events }: Scenario): boolean =>
    (meanUptimeMs < Infinity && cleanShutdowns < 1) || events.some(({ action }) => action === 'kill');
  if (!isSet('sessionKeepAliveMs') && some((scenario) => scenario.profile === 'paper' && mayVanish(scenario)))
    hints.push(
      'servers vanish, and keep-alives and timeouts are 50 s: set them (the papers use 1 s), or use the profile shipped',
    );
  return hints;
}
