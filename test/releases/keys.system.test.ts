// Idempotency keys are stored data: banks and unique columns have them.
import { releases } from '@rserpool/testkit/releases';
import type { Release } from '@rserpool/testkit/releases';
import { afterAll, expect, test } from 'vitest';
import { cleanUp, current, project, readFixture, runNode } from './project.ts';

/** An entry of idempotency-keys.json. */
interface KeyRecord {
  readonly savedBy: Release;
  /** The option `compatibility` of the release that has opened the tokens. */
  readonly compatibility?: string;
  /** Tokens and browser storage entries, also with checkpoints. */
  readonly stored: object;
  /** The results of requests, by their names. */
  readonly seen: Readonly<Record<string, unknown>>;
}

afterAll(cleanUp);

/** Earlier ones have neither `key` nor tokens. Later ones have only rpc-keys.json. */
const recorded = releases.slice(releases.indexOf('1cb8fd47'), releases.indexOf('61c7fb14') + 1);
const records = recorded.flatMap((release) =>
  (readFixture(release, 'idempotency-keys.json') as KeyRecord[]).map((record) => ({ ...record, release })),
);
/** What `rserpool/rpc` of 0.8.0 makes of the browser storage entries of each release. */
const pages = readFixture('61c7fb14', 'page-keys.json') as Record<Release, object>;

/** These requests made checkpoints or passed a `Call` as `parent`. Other requests open the same tokens and entries. */
const unrepeatable = /parent$|(repeating|skipping) stream$|checkpoints$|^page /;

/** The upgrade steps say that the keys of these requests change, so that pending retries must finish first. */
function requestsWithOtherKeys({ release, compatibility }: (typeof records)[number]): string[] {
  if (compatibility === '0.1') return ['key, beyond JSON'];
  if (release !== '1cb8fd47') return [];
  // 0.2.0 did not sort the properties of an input.
  return [
    ...['unsorted', 'beyond JSON', 'shared', 'upload', 'session, twice', 'gateway'].map(
      (name) => `key, ${name}`,
    ),
    ...['first', 'with a history'].map((token) => `token ${token}, gateway, key`),
  ];
}

test.each(recorded)('what %s has stored gives the recorded states and idempotency keys', async (savedBy) => {
  const readings = records.filter((record) => record.savedBy === savedBy);
  const output = await runNode(project(current, 'keys'), 'open.mjs', JSON.stringify(readings[0]?.stored));
  const today = JSON.parse(output) as { calls: object; pages: object };

  expect(today.pages).toEqual(pages[savedBy]);
  for (const reading of readings) {
    const changed = requestsWithOtherKeys(reading);
    const rows = Object.entries(reading.seen).filter(
      ([name]) => !unrepeatable.test(name) && !changed.includes(name),
    );
    expect(today.calls, `as read by ${reading.release}`).toMatchObject(Object.fromEntries(rows));
  }
});
