import { execFile } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { builtRelease, releases } from '@rserpool/testkit/releases';
import { parseConversation } from '@rserpool/world';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { cleanUp, current, project } from './project.ts';

afterAll(cleanUp);

async function node(cwd: string, ...args: readonly string[]): Promise<string> {
  return (await promisify(execFile)(process.execPath, args, { cwd, timeout: 100_000 })).stdout;
}

for (const name of releases) {
  const release = await builtRelease(name);
  const programs = `${name}/programs`;

  describe(`written for ${name}`, () => {
    test.each(readdirSync(new URL(programs, import.meta.url)))(
      '%s prints what it printed',
      async (program) => {
        // One after the other, since a program may take a well-known port.
        const then = await node(project(release, programs), program);
        const now = await node(project(current, programs), program);
        expect(then).not.toBe('');
        expect(now).toBe(then);
      },
    );

    const from = join(release.root, 'examples');
    // The chat is a project with its own dependencies.
    const sources = readdirSync(from, { recursive: true, encoding: 'utf8' }).filter(
      (file) => file.endsWith('.ts') && !file.startsWith('chat'),
    );

    describe('its examples compile and run', () => {
      let folder: string;

      beforeAll(async () => {
        folder = project(current, programs);
        cpSync(from, folder, { recursive: true });
        const tsc =
          'node_modules/typescript-native/bin/tsc --rewriteRelativeImportExtensions --strict --skipLibCheck --module nodenext --target es2023 --lib es2023 --types node';
        await node(folder, ...tsc.split(' '), ...sources);
        // Examples start each other by the names of their sources. Links spare each process the time of tsx.
        for (const path of sources.map((source) => join(folder, source))) {
          rmSync(path);
          symlinkSync(path.replace(/ts$/, 'js'), path);
        }
      });

      test.each(sources.filter((file) => basename(file) === 'main.ts'))('%s', async (example) => {
        expect(await node(folder, example)).not.toBe('');
      });
    });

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
