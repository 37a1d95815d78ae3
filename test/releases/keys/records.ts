import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { releases } from '@rserpool/testkit/releases';
import type { Release } from '@rserpool/testkit/releases';
import { project } from '../project.ts';
import type { current } from '../project.ts';

export interface KeyRecord {
  readonly savedBy: Release;
  /** The switch that the release itself had. */
  readonly compatibility?: string | undefined;
  /** The output of save.mjs. */
  readonly stored: object;
  /** The output of open.mjs. */
  readonly seen: object;
}

/** Earlier ones have neither `key` nor tokens, so none of their idempotency keys comes again after its call. */
export const releasesWithKeys = releases.slice(releases.indexOf('1cb8fd47'));

export function recordFile(release: Release): URL {
  return new URL(`../${release}/files/idempotency-keys.json`, import.meta.url);
}

export function recordsOf(release: Release): KeyRecord[] {
  return JSON.parse(readFileSync(recordFile(release), 'utf8')) as KeyRecord[];
}

export async function runShop(
  installed: typeof current,
  script: string,
  args: readonly string[],
  compatibility?: string,
): Promise<object> {
  const { stdout } = await promisify(execFile)(process.execPath, [script, installed.command, ...args], {
    cwd: project(installed, 'keys'),
    env: { ...process.env, RSERPOOL_COMPATIBILITY: compatibility },
    timeout: 110_000,
  });
  return JSON.parse(stdout) as object;
}
