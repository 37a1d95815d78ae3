import {
  type Changes,
  changeExperiment,
  type Experiment,
  experiments,
  loadStudy,
  studyOf,
} from '../index.ts';

/** What the operands and options ask for. @throws RangeError */
export async function chosenExperiments(names: readonly string[], changes: Changes): Promise<Experiment[]> {
  if (names.length === 0 && (changes.vary.length > 0 || changes.workload !== undefined))
    return [studyOf('study', {}, changes)];
  const figure = names.find((name) => !isPath(name));
  if (figure !== undefined && changes.workload !== undefined)
    throw new RangeError(`--workload: expected no figure, which has its own requests, got '${figure}'`);
  const wanted = names.length === 0 ? experiments.map(({ name }) => name) : [...new Set(names)];
  const chosen = await Promise.all(
    wanted.map(async (name) =>
      isPath(name) ? loadStudy(name, changes) : changeExperiment(figureCalled(name), changes),
    ),
  );
  const twice = chosen.find(({ name }, index) => chosen.findIndex((each) => each.name === name) < index);
  if (twice !== undefined) throw new RangeError(`two studies would write ${twice.name}.tsv`);
  return chosen;
}

function isPath(name: string): boolean {
  return /[./\\]/.test(name);
}

function figureCalled(name: string): Experiment {
  const found = experiments.find((experiment) => experiment.name === name);
  if (found !== undefined) return found;
  const known = experiments.map((experiment) => experiment.name).join(', ');
  throw new RangeError(`unknown figure '${name}': expected one of ${known}, or a file such as ./study.mjs`);
}
