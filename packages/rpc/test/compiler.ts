// Compiles programs as an application would: against the built declarations.
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { onTestFinished } from 'vitest';

const pathOf = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url));

interface CompileOptions {
  readonly compiler?: 'typescript' | 'typescript-native';
  readonly compilerOptions?: object;
}

/** @returns the compiler's exit code and errors */
export function compile(sources: Readonly<Record<string, string>>, options: CompileOptions = {}): unknown[] {
  const { compiler = 'typescript-native' } = options;
  const installed = (name: string): string => pathOf(`../../../node_modules/${name}`);
  const cwd = mkdtempSync(join(tmpdir(), 'rserpool-types-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  mkdirSync(join(cwd, 'node_modules'));
  symlinkSync(pathOf('../../rserpool'), join(cwd, 'node_modules/rserpool'), 'junction');
  for (const name of ['valibot', 'zod'])
    symlinkSync(installed(name), join(cwd, 'node_modules', name), 'junction');
  for (const [name, source] of Object.entries(sources)) writeFileSync(join(cwd, `${name}.mts`), source);
  const compilerOptions = {
    noEmit: true,
    strict: true,
    noUncheckedIndexedAccess: true,
    target: 'esnext',
    module: 'nodenext',
    types: ['node'],
    typeRoots: [installed('@types')],
    ...options.compilerOptions,
  };
  writeFileSync(join(cwd, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
  const { status, stdout } = spawnSync(process.execPath, [installed(`${compiler}/bin/tsc`)], {
    cwd,
    encoding: 'utf8',
  });
  return [status, stdout];
}
