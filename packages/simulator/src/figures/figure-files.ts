import { existsSync } from 'node:fs';
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf } from '@rserpool/runtime';
import { readText } from '@rserpool/runtime/text';
import { isMissingPackage } from '../drawing.ts';
import {
  type Changes,
  changeExperiment,
  commentsOf,
  drawFigure,
  type Experiment,
  type ExperimentResult,
  readTable,
  type ReportedFigure,
} from '../index.ts';
import { hasFailedPoints } from '../table.ts';

const changesLabel = 'changes: ';

/** The comment of a table from which {@link earlierFigure} knows what it shows. */
export function changesComment(changes: Changes): string {
  return changesLabel + JSON.stringify(changes);
}

/** A stored table without a line of changes has them in its command line. */
function changesOf(table: string): Changes {
  const comments = commentsOf(table);
  const line = comments.find((comment) => comment.startsWith(changesLabel));
  if (line !== undefined) return JSON.parse(line.slice(changesLabel.length)) as Changes; // changeExperiment checks them
  const options = [...(comments[0] ?? '').matchAll(/ --(set|profile)[ =](\S+)/g)];
  return {
    set: options.map(([, option, value = '']) => (option === 'set' ? value : `profile=${value}`)),
    vary: [],
  };
}

export interface TabledResult {
  readonly result: ExperimentResult;
  readonly table: string;
}

/** The figure as its table in the folder has it, if there is a whole one. */
export async function earlierFigure(
  experiment: Experiment,
  folder: string,
): Promise<TabledResult | undefined> {
  const path = join(folder, `${experiment.name}.tsv`);
  if (!existsSync(path)) return undefined;
  const table = await readText(path);
  if (hasFailedPoints(table)) return undefined;
  try {
    return { result: readTable(changeExperiment(experiment, changesOf(table)), table), table };
  } catch (cause) {
    throw new Error(`${path}: ${messageOf(cause)}`, { cause });
  }
}

/** Writes the table, and the plot if vega is installed: else `svg` is empty. A table whose runs are in no store is kept as NAME.tsv.old. */
export async function writeFigure(
  { result, table }: TabledResult,
  folder: string,
): Promise<ReportedFigure & { readonly files: string[] }> {
  const path = join(folder, result.experiment.name);
  await mkdir(folder, { recursive: true });
  const before = existsSync(`${path}.tsv`) ? await readFile(`${path}.tsv`, 'utf8') : undefined;
  if (before !== table) {
    if (before?.includes(`# ${changesLabel}`) === false) await rename(`${path}.tsv`, `${path}.tsv.old`);
    await writeFile(`${path}.tsv.new`, table);
    await rename(`${path}.tsv.new`, `${path}.tsv`); // a kill must not leave half a table
  }
  const svg = await writePlot(`${path}.svg`, () => drawFigure(result), before === table);
  return {
    result,
    svg: svg ?? '',
    table,
    files: [...(svg === undefined ? [] : [`${path}.svg`]), `${path}.tsv`],
  };
}

/**
 * Without vega, an earlier plot becomes NAME.svg.old, since it would show other numbers than the table beside it.
 * @param isUnchanged the table is as it was, so that an earlier plot stays
 * @returns the SVG, or undefined if vega is not installed
 */
export async function writePlot(
  path: string,
  draw: () => Promise<string>,
  isUnchanged = false,
): Promise<string | undefined> {
  try {
    const svg = await draw();
    await writeFile(path, svg);
    return svg;
  } catch (error) {
    if (!isMissingPackage(error)) throw error;
    if (!isUnchanged && existsSync(path)) await rename(path, `${path}.old`);
    return undefined;
  }
}
