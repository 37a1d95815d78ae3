// The programs that were written for a release, on this work tree.
import { readdirSync, readFileSync } from 'node:fs';
import { builtRelease } from '@rserpool/testkit/releases';
import type { Release } from '@rserpool/testkit/releases';
import { describe, expect, test } from 'vitest';
import { verifyCachedOutput } from './cached-output.ts';
import { current, project, runNode } from './project.ts';

export async function testProgramsOf(name: Release): Promise<void> {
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
  });
}
