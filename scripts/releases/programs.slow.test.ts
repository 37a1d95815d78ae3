import { execFile } from 'node:child_process';
import { cpSync, existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { builtRelease, releases } from '@rserpool/testkit/releases';
import { parseConversation } from '@rserpool/world';
import { describe, expect, test } from 'vitest';
import { current, project } from './project.ts';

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
        const then = await node(project(release, programs), program);
        expect(then).not.toBe('');
        expect(await node(project(current, programs), program)).toBe(then);
      },
    );

    test('its examples compile and run', async () => {
      const folder = project(current, programs);
      cpSync(join(release.root, 'examples'), folder, { recursive: true });
      const examples = readdirSync(folder)
        .map((example) => join(example, 'main.ts'))
        .filter((file) => existsSync(join(folder, file)));
      expect(examples.length).toBeGreaterThan(2);
      const tsc =
        'node_modules/typescript/bin/tsc --strict --skipLibCheck --module nodenext --target es2023 --lib es2023 --types node';
      await node(folder, ...tsc.split(' '), ...examples);
      for (const example of examples) expect(await node(folder, example.replace(/ts$/, 'js'))).not.toBe('');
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
