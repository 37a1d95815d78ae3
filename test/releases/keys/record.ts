// Lets each release that has no record yet save tokens, and records what it makes of these and of earlier releases' tokens.
import { existsSync, writeFileSync } from 'node:fs';
import { builtRelease } from '@rserpool/testkit/releases';
import { cleanUp } from '../project.ts';
import { versions } from '../versions.ts';
import { recordFile, recordsOf, releasesWithKeys, runShop } from './records.ts';
import type { KeyRecord } from './records.ts';

for (const [index, release] of releasesWithKeys.entries()) {
  if (existsSync(recordFile(release))) continue;
  const built = await builtRelease(release);
  const { version } = versions[release];
  const own = { savedBy: release, stored: await runShop(built, 'save.mjs', [version]) };
  const cases: Omit<KeyRecord, 'seen'>[] = [own];
  for (const earlier of releasesWithKeys.slice(0, index)) cases.push(...recordsOf(earlier).slice(0, 1));
  if (release !== '1cb8fd47') cases.push({ ...own, compatibility: '0.1' });

  const records: KeyRecord[] = [];
  for (const one of cases) {
    const seen = await runShop(built, 'open.mjs', [version, JSON.stringify(one.stored)], one.compatibility);
    records.push({ ...one, seen });
  }
  writeFileSync(recordFile(release), `${JSON.stringify(records, undefined, 2)}\n`);
}
await cleanUp();
