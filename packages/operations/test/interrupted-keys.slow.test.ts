import { X509Certificate } from 'node:crypto';
import fs, { cpSync, readdirSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import type { KeyOrder } from '../src/keys/key-folder.ts';
import { TestKeys } from './test-keys.ts';

/** Lets all writes fail after the first few. A run cleans nothing up, so that leaves what a kill would. @returns undoes it */
function fillDiskAfter(writes: number): () => void {
  const { writeFileSync, renameSync } = fs;
  const write = (): void => {
    if (writes-- <= 0) throw new Error('ENOSPC');
  };
  fs.writeFileSync = (path, text) => {
    writeFileSync(path, '');
    write();
    writeFileSync(path, text);
  };
  fs.renameSync = (from, to) => {
    write();
    renameSync(from, to);
  };
  syncBuiltinESMExports();
  return () => {
    Object.assign(fs, { writeFileSync, renameSync });
    syncBuiltinESMExports();
  };
}

// The replaced functions do not wait for the disk, which would take most of the time.
beforeEach(() => fillDiskAfter(Infinity));

function newKeys(like?: TestKeys): TestKeys {
  const keys = new TestKeys();
  onTestFinished(() => keys.remove());
  if (like !== undefined) cpSync(like.folder, keys.folder, { recursive: true });
  return keys;
}

/** Copies of a folder in which a run has failed, one for each of its writes. */
async function failedRuns(start: TestKeys, order: Partial<KeyOrder>, most = Infinity): Promise<TestKeys[]> {
  const failed: TestKeys[] = [];
  while (failed.length < most) {
    const keys = newKeys(start);
    const freeDisk = fillDiskAfter(failed.length);
    const error = await keys.update(undefined, order).then(() => undefined, String);
    freeDisk();
    if (error === undefined) break;
    expect(error).toMatch(/ENOSPC.*run this again/);
    failed.push(keys);
  }
  expect(failed.length).toBeGreaterThan(5);
  return failed;
}

/** Turns the folder into the stored format that has no `holders`. */
function asEarlier(keys: TestKeys): void {
  const later = ['holders', 'unfinished'];
  const entries = Object.entries(JSON.parse(keys.read('authority.json')) as object);
  keys.write(
    'authority.json',
    JSON.stringify(Object.fromEntries(entries.filter(([name]) => !later.includes(name)))),
  );
}

function expectToFit(keys: TestKeys): void {
  const issuer = new X509Certificate(keys.read('a/ca.crt'));
  for (const identity of ['a', 'b']) {
    expect(new X509Certificate(keys.read(`${identity}/tls.crt`)).verify(issuer.publicKey)).toBe(true);
    for (const name of ['ca.crt', 'state.key'])
      expect(keys.read(`${identity}/${name}`)).toBe(keys.read(`a/${name}`));
  }
}

const rules = 'a serve carts\nb serve carts';

describe.each(['authority', 'state-key'] as const)('a step to replace the %s', (rotate) => {
  test.each([1, 2, 3])('step %i that fails at any write is completed, not skipped', async (step) => {
    const start = newKeys();
    await start.update(rules);
    for (let done = 1; done < step; done++) await start.update(undefined, { rotate });
    const failed = await failedRuns(start, { rotate });
    // The last two writes only note that the run is finished, which the format without `holders` does not.
    const earlier = failed.slice(0, -2).map(newKeys);
    earlier.forEach(asEarlier);
    for (const keys of [...failed, ...earlier]) {
      const { steps, credentials } = await keys.update(undefined, { rotate });
      expect(steps[rotate]).toBe(step % 3);
      expect(credentials.map(({ isChanged }) => isChanged)).toEqual([true, true]);
      expectToFit(keys);
    }
    expect((await failed.at(-1)?.update(undefined, { rotate }))?.steps[rotate]).toBe((step + 1) % 3);
  });
});

test('a first run that fails at any write up to its first credential is completed', async () => {
  for (const keys of await failedRuns(newKeys(), { pool: ['carts'] }, 8)) {
    expect(await keys.update(undefined, { pool: ['carts'] })).toMatchObject({ isNew: true });
    expect(keys.read('client/access.txt')).toContain('carts');
    expect(readdirSync(keys.folder).join(' ')).toBe(
      '.gitignore access.txt authority.json client operator registrar server',
    );
  }
});

test('a renewal that has begun is completed by a plain run', async () => {
  const start = newKeys();
  await start.update(rules);
  for (const keys of (await failedRuns(start, { renew: true })).slice(2)) {
    await keys.update();
    for (const path of ['a/tls.key', 'b/tls.key']) expect(keys.read(path)).not.toBe(start.read(path));
  }
});

test('a folder without `holders` tells who has its state key', async () => {
  const keys = newKeys();
  await keys.update(`${rules}\nlong-ago serve carts`);
  await keys.update(rules);
  asEarlier(keys);
  rmSync(keys.path('b'), { recursive: true });
  expect((await keys.update('a serve carts')).exposed).toMatchObject([
    { identity: 'long-ago' },
    { identity: 'b' },
  ]);
});
