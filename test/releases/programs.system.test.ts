import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { builtRelease, releases } from '@rserpool/testkit/releases';
import { parseConversation } from '@rserpool/world';
import { afterAll, describe, expect, test } from 'vitest';
import { verifyCachedOutput } from './cached-output.ts';
import { compileExamples, examplesOf, runsInGate } from './examples.ts';
import { cleanUp, current, project, runNode } from './project.ts';

afterAll(cleanUp);

for (const name of releases) {
  const release = await builtRelease(name);
  const programs = `${name}/programs`;

  describe(`written for ${name}`, () => {
    test.each(readdirSync(new URL(programs, import.meta.url)))(
      '%s prints what it printed',
      async (program) => {
        // One after the other, since a program may take a well-known port.
        const now = await runNode(project(current, programs), program);
        expect(now).not.toBe('');
        await verifyCachedOutput(
          [name, readFileSync(new URL(`${programs}/${program}`, import.meta.url), 'utf8')],
          () => runNode(project(release, programs), program),
          (then) => expect(now).toBe(then),
        );
      },
    );

    test('its examples compile, and the quick ones run', async () => {
      const folder = await compileExamples(name);
      expect(readdirSync(join(folder, '01-first-pool'))).toContain('main.js');
      for (const example of examplesOf(release).filter((each) => runsInGate(name, each)))
        expect(await runNode(folder, example), example).not.toBe('');
    }, 300_000);

    test('its scenario files are understood', () => {
      const folder = join(
        release.root,
        'packages',
        name === '98d3a0a' ? 'testkit' : 'world',
        'conversations',
      );
      const files = readdirSync(folder).filter((file) => file.endsWith('.world'));
      expect(files.length).toBeGreaterThan(60);
      for (const file of files)
        expect(() => parseConversation(readFileSync(join(folder, file), 'utf8'), file)).not.toThrow();
    });
  });
}
