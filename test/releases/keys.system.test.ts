// Idempotency keys are stored data: banks and unique columns have them.
import { afterAll, describe, expect, test } from 'vitest';
import { recordsOf, releasesWithKeys, runShop } from './keys/records.ts';
import { cleanUp, current } from './project.ts';
import { versions } from './versions.ts';

afterAll(cleanUp);

describe.each(releasesWithKeys)('states and idempotency keys are those of %s', (release) => {
  for (const { savedBy, stored, seen, compatibility = versions[release].compatibility } of recordsOf(release))
    test(`for what ${savedBy} has stored, with ${compatibility ?? 'no switch'}`, async () => {
      const args = [versions[release].version, JSON.stringify(stored)];
      expect(await runShop(current, 'open.mjs', args, compatibility)).toEqual(seen);
    });
});
