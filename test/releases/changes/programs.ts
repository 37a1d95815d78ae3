// Each entry of docs/upgrading.md has a program, in the folder of the release for which it is written.
// NAME.json, beside NAME.mjs, has what it prints. `npx tsx test/releases/changes/record.ts NAME...` writes that file.
import { execFile, spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { builtRelease, releases } from '@rserpool/testkit/releases';
import type { Release } from '@rserpool/testkit/releases';
import { current, project, temporaryFolder } from '../project.ts';
import { versions } from '../versions.ts';
import { finalBreaks } from './final-breaks.ts';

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

export interface Program {
  readonly release: Release;
  readonly name: string;
  readonly file: string;
  readonly isSlow: boolean;
  readonly recordPath: string;
  readonly comparisons: readonly Comparison[];
}

/** Its meanings are the default for good. */
const lastBreakingRelease: Release = '2e7a7749';

export const programs: readonly Program[] = releases.flatMap((release) => {
  const folder = join(import.meta.dirname, release);
  const files = existsSync(folder) ? readdirSync(folder).filter((file) => file.endsWith('.mjs')) : [];
  return files.map((file) => {
    const name = file.replace(/(\.slow)?\.mjs$/, '');
    const comparisons = comparisonsOf(release, name, readFileSync(join(folder, file), 'utf8'));
    const recordPath = join(folder, `${name}.json`);
    return { release, name, file, isSlow: file.endsWith('.slow.mjs'), recordPath, comparisons };
  });
});

function comparisonsOf(release: Release, name: string, source: string): Comparison[] {
  const compare = (today: Build, released: Build & { release: Release }): Comparison => ({
    today,
    released,
    isCorrected: source.includes(`// Corrects ${versions[released.release].version}: `),
  });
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

/** @returns the lines of the standard output; rejects unless the program exits with 0 */
export async function outputOf(program: Program, { release, compatibility }: Build): Promise<string[]> {
  const installed = release ? await builtRelease(release) : current;
  const home = temporaryFolder();
  // The shell stays, because process 1 must reap orphans, and ignores signals.
  const shell = ['sh', '-c', 'ip link set lo up && "$@"; exit $?', 'sh'];
  const { stdout } = await promisify(execFile)(
    'unshare',
    [...namespaces, ...shell, process.execPath, program.file, installed.command],
    {
      cwd: project(installed, `changes/${program.release}`),
      env: { PATH: process.env['PATH'], HOME: home, TMPDIR: home, RSERPOOL_COMPATIBILITY: compatibility },
      timeout: program.isSlow ? 300_000 : 110_000,
      killSignal: 'SIGKILL',
    },
  );
  return stdout.trimEnd().split('\n');
}
