// Each entry of docs/operations/upgrading.md and docs/reference/older-releases.md has a program, in the folder of the release for which it is written.
// NAME.json, beside NAME.mjs, has what it prints. `npx tsx test/releases/changes/record.ts NAME...` writes that file.
// A correction also has a second program, NAME.right.mjs, whose output must not change.
import { execFile, spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { builtRelease, releases } from '@rserpool/testkit/releases';
import type { Release } from '@rserpool/testkit/releases';
import { current, project, temporaryFolder } from '../project.ts';
import { versions } from '../versions.ts';
import { finalBreaks, finalBreaksOf04 } from './final-breaks.ts';

/** What a program runs on: a release or else this tree, with or without the switch. */
export interface Build {
  readonly release?: Release;
  readonly compatibility?: string | undefined;
}

/** This tree must print what a release prints, unless the program says that it corrects that release. */
interface Comparison {
  readonly today: Build;
  readonly released: Build;
  readonly isCorrected: boolean;
}

interface Script {
  readonly folder: string;
  readonly file: string;
  readonly isSlow: boolean;
}

export interface Program extends Script {
  readonly release: Release;
  readonly name: string;
  readonly recordPath: string;
  readonly comparisons: readonly Comparison[];
}

/** Its meanings are the default for good. */
const lastBreakingRelease: Release = '2e7a7749';

export const lastRelease = releases.reduce((_, later) => later);

const secondSuffix = '.right.mjs';

export const programs = programsIn(import.meta.dirname);

/** @param root has a folder for each release */
export function programsIn(root: string): Program[] {
  return releases.flatMap((release) => {
    const folder = join(root, release);
    const files = existsSync(folder) ? readdirSync(folder) : [];
    return files
      .filter((file) => file.endsWith('.mjs') && !file.endsWith(secondSuffix))
      .map((file) => {
        const name = file.replace(/(\.slow)?\.mjs$/, '');
        const comparisons = comparisonsOf(release, name, readFileSync(join(folder, file), 'utf8'));
        const recordPath = join(folder, `${name}.json`);
        return { release, name, folder, file, isSlow: file.endsWith('.slow.mjs'), recordPath, comparisons };
      });
  });
}

/** Every program written for 0.5.0 or later is a correction, and needs a second program. */
export function needsSecondProgram({ release }: Pick<Program, 'release'>): boolean {
  return releases.indexOf(release) >= releases.indexOf('a936db05');
}

/** The nearest right use of the feature that `program` corrects. It has no record, and no way to claim a correction. */
export function secondProgramOf({ folder, name }: Program): Script {
  return { folder, file: `${name}${secondSuffix}`, isSlow: false };
}

function comparisonsOf(release: Release, name: string, source: string): Comparison[] {
  const compare = (today: Build, released: Build & { release: Release }): Comparison => ({
    today,
    released,
    isCorrected: source.includes(`// Corrects ${versions[released.release].version}: `),
  });
  if (finalBreaksOf04.includes(`${release}/${name}`)) return [compare({}, { release: 'a936db05' })];
  const { compatibility } = versions[release];
  if (compatibility === undefined) return [compare({}, { release })];
  const isFinal = finalBreaks.includes(`${release}/${name}`);
  return [
    compare({ compatibility }, isFinal ? { release: lastBreakingRelease, compatibility } : { release }),
    compare({}, { release: lastBreakingRelease }),
  ];
}

export function labelOf({ release, compatibility }: Build): string {
  return `${release ? versions[release].version : 'today'}${compatibility ? ' with the switch' : ''}`;
}

/** The builds whose output is recorded, by their labels. This tree is one of them only where it corrects a release. */
export function recordedBuilds({ release, comparisons }: Program): Map<string, Build> {
  const builds = comparisons.flatMap((one) => (one.isCorrected ? [one.released, one.today] : [one.released]));
  return new Map([{ release }, ...builds].map((build) => [labelOf(build), build]));
}

export function recordOf({ recordPath }: Program): Record<string, string[]> {
  return JSON.parse(readFileSync(recordPath, 'utf8')) as Record<string, string[]>;
}

/** With these, a program may take well-known ports, and no process outlives it. */
const namespaces = ['--net', '--pid', '--mount-proc', '--kill-child'];

export function whyNoNamespaces(): string | undefined {
  const { status } = spawnSync('unshare', [...namespaces, 'ip', 'link']);
  return status === 0 ? undefined : 'needs root, util-linux and iproute2';
}

/**
 * @param tree stands for this work tree
 * @returns the lines of the standard output; rejects unless the program exits with 0
 */
export async function outputOf(
  program: Script,
  { release, compatibility }: Build,
  tree = current,
): Promise<string[]> {
  const installed = release ? await builtRelease(release) : tree;
  const home = temporaryFolder();
  // The shell stays, because process 1 must reap orphans, and ignores signals.
  const shell = ['sh', '-c', 'ip link set lo up && "$@"; exit $?', 'sh'];
  const { stdout } = await promisify(execFile)(
    'unshare',
    [...namespaces, ...shell, process.execPath, program.file, installed.command],
    {
      cwd: project(installed, pathToFileURL(program.folder).href),
      env: {
        PATH: process.env['PATH'],
        NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'],
        HOME: home,
        TMPDIR: home,
        RSERPOOL_COMPATIBILITY: compatibility,
      },
      timeout: program.isSlow ? 300_000 : 110_000,
      killSignal: 'SIGKILL',
    },
  );
  return stdout.trimEnd().split('\n');
}
