import { execFile, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { releases } from '@rserpool/testkit/releases';
import type { Release } from '@rserpool/testkit/releases';
import { project } from '../project.ts';

/** The programs of this folder, and the first release that has the feature of each. */
const firstReleases: Readonly<Record<string, Release>> = {
  journals: '795df2c9',
  'sticky-cookies': '795df2c9',
  'step-outcomes': 'a936db05',
  'sticky-state': 'a936db05',
  'policy-settings': 'a936db05',
  'rpc-keys': '8e584990',
  'wire-additions': '8e584990',
  'wire-additions-0.7': 'c7229710',
  'stream-prefixes': 'c7229710',
  'message-tokens': '9547608f',
  'session-keys': '9547608f',
};

/** These had two sets of entry points. Their root export wrote `journals.json`, and `rserpool/rpc` wrote `journals-rpc.json`. */
const releasesWithTwoJournals: readonly Release[] = ['8e584990', 'c7229710', '61c7fb14'];

function recordOf(release: Release, program: string, name = program) {
  return { release, program, name, path: join(import.meta.dirname, '..', release, 'files', `${name}.json`) };
}

/** Each program, with each release that has its feature. */
export const records = [
  ...Object.entries(firstReleases).flatMap(([program, first]) =>
    releases.slice(releases.indexOf(first)).map((release) => recordOf(release, program)),
  ),
  ...releasesWithTwoJournals.map((release) => recordOf(release, 'journals', 'journals-rpc')),
];

/** With these, a program may take well-known ports, and no process outlives it. */
const namespaces = ['--net', '--pid', '--kill-child'];

export function whyNoNamespaces(): string | undefined {
  const { status } = spawnSync('unshare', [...namespaces, 'ip', 'link']);
  return status === 0 ? undefined : 'needs root, util-linux and iproute2';
}

/** Runs a program in its own network and process namespaces, and parses its output. */
export async function runProgram(
  installed: { readonly root: string },
  program: string,
  ...args: readonly string[]
): Promise<unknown> {
  const isolated = [...namespaces, 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh'];
  const { stdout } = await promisify(execFile)(
    'unshare',
    [...isolated, process.execPath, `${program}.mjs`, ...args],
    { cwd: project(installed, 'stored'), timeout: 110_000, killSignal: 'SIGKILL' },
  );
  return JSON.parse(stdout);
}
