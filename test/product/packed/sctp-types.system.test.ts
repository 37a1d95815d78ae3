import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { copyPackedPackages } from '../../support/packed-library.ts';

const tools = join(import.meta.dirname, '../../../node_modules');

const program = `
  import { IncomingQueue } from '@rserpool/sctp';
  export const next = (queue: IncomingQueue<string>) => queue.next();
  // @ts-expect-error it is internal
  export const clear = (queue: IncomingQueue<string>) => queue.clear();
  console.log(IncomingQueue.name);`;

test('@rserpool/sctp has its part of the package runtime, with the public members as its types', () => {
  const project = mkdtempSync(join(tmpdir(), 'rserpool-sctp-types-'));
  onTestFinished(() => rmSync(project, { recursive: true }));
  const scope = join(project, 'node_modules/@rserpool');
  mkdirSync(scope, { recursive: true });
  copyPackedPackages(scope);
  const sources = ['program.mts', 'program.cts'];
  for (const source of sources) writeFileSync(join(project, source), program);
  const node = (...args: string[]) => spawnSync(process.execPath, args, { cwd: project, encoding: 'utf8' });
  const options = ['--strict', '--declaration', '--module', 'nodenext', '--types', 'node'];
  const compiler = [join(tools, 'typescript-native/bin/tsc'), '--typeRoots', join(tools, '@types')];
  expect(node(...compiler, ...options, ...sources)).toMatchObject({ status: 0, stdout: '' });
  for (const file of ['program.mjs', 'program.cjs'])
    expect(node('--no-experimental-require-module', file).stdout).toBe('IncomingQueue\n');
});
