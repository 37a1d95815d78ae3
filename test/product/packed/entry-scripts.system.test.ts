import { execFileSync, spawnSync } from 'node:child_process';
import { globSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildSync, transformSync } from 'esbuild';
import { expect, test } from 'vitest';
import { findScript } from '../../../packages/jobs/src/ssh/host-node.ts';

const root = join(import.meta.dirname, '../../..');
const command = 'packages/cli/bin/rserpool.js';
const entries = [command, 'scripts/install-if-missing.js', 'scripts/prepare.js'];

function runOn(version: string, script: string, otherRuntime = 'none') {
  const versions = `{node:{value:'${version}'},${otherRuntime}:{value:'1.0.0'}}`;
  const preload = `data:text/javascript,Object.defineProperties(process.versions,${versions})`;
  return spawnSync(process.execPath, ['--import', preload, script, '--version'], {
    cwd: root,
    encoding: 'utf8',
  });
}

test.each(entries)('%s ends with one sentence on Node 24', (script) => {
  expect(runOn('24.16.0', script)).toMatchObject({
    status: 1,
    stdout: '',
    stderr: 'rserpool needs Node 26.15.1 or newer, but this is Node 24.16.0.\n',
  });
});

test.each([
  ['25.99.0', false],
  ['26.2.0', false],
  ['26.10.0', false],
  ['26.15.0', false],
  ['26.15.1', true],
  ['26.15.10', true],
  ['26.16.0', true],
  ['26.20.0', true],
  ['27.0.0', true],
  ['30.1.0', true],
  ['100.1.0', true],
])('the command and the hosts of jobs agree on Node %s', (version, isAccepted) => {
  expect(runOn(version, command).status).toBe(isAccepted ? 0 : 1);
  using folder = mkdtempDisposableSync(join(tmpdir(), 'rserpool-node-'));
  const node = join(folder.path, 'node');
  writeFileSync(node, `#!/bin/sh\n[ "$1" = --version ] && echo v${version} || echo started\n`, {
    mode: 0o755,
  });
  const answer = execFileSync('sh', ['-c', findScript('mark', node, folder.path, '')], { encoding: 'utf8' });
  expect(answer).toMatch(isAccepted ? /^started/ : /^mark lacks/);
});

test.each(['bun', 'deno'])('the command runs on %s, which reports an earlier Node', (runtime) => {
  expect(runOn('26.5.1', command, runtime)).toMatchObject({ status: 0, stderr: '' });
});

test('the packages and the README name the version that the command demands', () => {
  const [version] = /\d+\.\d+\.\d+/.exec(runOn('24.0.0', command).stderr) ?? [];
  for (const file of globSync(['package.json', 'packages/*/package.json'], { cwd: root })) {
    const manifest: unknown = JSON.parse(readFileSync(join(root, file), 'utf8'));
    expect(manifest, file).toMatchObject({ engines: { node: `>=${version}` } });
  }
  expect(readFileSync(join(root, 'README.md'), 'utf8')).toContain(`Node ${version} or newer`);
});

test.each([...entries, 'packages/cli/bin/check-node.js'])('Node 12 can parse %s', (script) => {
  const source = readFileSync(join(root, script), 'utf8');
  expect(transformSync(source, { target: 'node12.22' }).code).toBe(transformSync(source).code);
});

test('no script of the repository relies on a hook, which ignore-scripts would skip', () => {
  const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { scripts: object };
  const hooks = Object.keys(scripts).flatMap((name) => [`pre${name}`, `post${name}`]);
  expect(hooks.filter((hook) => hook in scripts)).toEqual([]);
});

test('an install from a git URL has every file that the command imports', () => {
  const { files } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { files: string[] };
  const { metafile } = buildSync({
    absWorkingDir: root,
    entryPoints: [command],
    bundle: true,
    platform: 'node',
    format: 'esm',
    write: false,
    metafile: true,
  });
  const imported = Object.keys(metafile.inputs);
  expect(imported).toContain('packages/cli/bin/check-node.js');
  expect(imported.filter((file) => !files.some((folder) => file.startsWith(`${folder}/`)))).toEqual([]);
});
