// The TypeScript example of the packed README. test/product/manual/guide.system.test.ts runs its JavaScript programs.
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';

const root = fileURLToPath(new URL('../../..', import.meta.url));

test("the README's route and page compile, and keep a session", () => {
  const project = mkdtempSync(join(tmpdir(), 'rserpool-readme-'));
  onTestFinished(() => rmSync(project, { recursive: true }));
  mkdirSync(join(project, 'node_modules'));
  symlinkSync(join(root, 'dist/npm/rserpool'), join(project, 'node_modules/rserpool'));
  const readme = readFileSync(join(project, 'node_modules/rserpool/README.md'), 'utf8');
  const [route = '', page = ''] = readme.match(/(?<=```ts\n)[^`]*/g) ?? [];
  const routeFolder = join(project, 'app/api/carts/[method]');
  mkdirSync(routeFolder, { recursive: true });
  writeFileSync(join(routeFolder, 'route.ts'), route);
  writeFileSync(join(project, 'page.ts'), page);
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }');
  writeFileSync(
    join(project, 'visit.js'),
    `process.env.RSERPOOL_KEY = '5a'.repeat(32);
    const { POST } = await import('./app/api/carts/[method]/route.js');
    const items = new Map();
    const value = { getItem: (key) => items.get(key) ?? null, setItem: (key, text) => items.set(key, text), removeItem: (key) => items.delete(key) };
    Object.defineProperty(globalThis, 'localStorage', { value });
    globalThis.fetch = (path, init) => POST(new Request(new URL(path, 'http://localhost'), init));
    await import('./page.js');
    await import('./page.js?reloaded');`,
  );
  const node = (...args: string[]) => spawnSync(process.execPath, args, { cwd: project, encoding: 'utf8' });
  const nodeTypes = ['--types', 'node', '--typeRoots', join(root, 'node_modules/@types')];
  const compiler = join(root, 'node_modules/typescript-native/bin/tsc');
  for (const types of [[], nodeTypes])
    expect(
      node(compiler, '--strict', '--module', 'nodenext', '--skipLibCheck', ...types, 'page.ts'),
    ).toMatchObject({
      status: 0,
      stdout: '',
    });
  expect(node('visit.js')).toMatchObject({ status: 0, stdout: '2\n4\n', stderr: '' });
});
