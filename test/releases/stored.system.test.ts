// Journals, browser storage entries and sticky cookies stay with clients through an upgrade of the servers.
import { readFileSync } from 'node:fs';
import { lacks } from '@rserpool/testkit/needs';
import { afterAll, expect, test } from 'vitest';
import { cleanUp, current } from './project.ts';
import { records, runProgram, whyNoNamespaces } from './stored/records.ts';

afterAll(cleanUp);

/** A message that only peers before the last release send. Nobody stores it, so it needs no reader. */
const retiredSample = 'closing ack flag 1, and a second closing ack';

test.skipIf(lacks(whyNoNamespaces())).each(records)(
  '$name of $release give the same results as in that release',
  async ({ program, path }) => {
    const { seen } = JSON.parse(readFileSync(path, 'utf8')) as { seen: object };
    expect(await runProgram(current, program, path)).toEqual({ ...seen, [retiredSample]: undefined });
  },
);

test.skipIf(lacks(whyNoNamespaces())).each(records.filter(({ program }) => program === 'journals'))(
  'resume() continues the browser storage entries in $name of $release with the same keys',
  async ({ program, path }) => {
    const { seen } = JSON.parse(readFileSync(path, 'utf8')) as { seen: object };
    expect(await runProgram(current, program, path, '--resume')).toEqual(seen);
  },
);
