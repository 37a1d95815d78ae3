import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { describe, expect, onTestFinished, test } from 'vitest';
import { commandTree, completionScript } from '../src/completion/completion-script.ts';
import { buildProgram } from '../src/program/program.ts';

const tree = commandTree(await buildProgram(() => undefined));

/** The completions that bash offers for the last word. */
function complete(...words: readonly string[]): readonly string[] {
  const script = `${completionScript('bash', tree)}
COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); COMPREPLY=(); _rserpool; printf '%s\\n' "\${COMPREPLY[@]}"`;
  const printed = execFileSync('bash', ['-u', '-c', script, 'bash', ...words], { encoding: 'utf8' });
  return printed.split('\n').filter((word) => word !== '');
}

describe.skipIf(lacks(missingProgram('bash')))('bash', () => {
  test('completes commands', () => {
    expect(complete('rserpool', '')).toEqual([...tree.map((command) => command.name), '--help']);
    expect(complete('rserpool', 'comp')).toEqual(['completion']);
  });

  test('completes the options of a command', () => {
    for (const command of tree) {
      const names = command.options.map((option) => option.name);
      expect(complete('rserpool', command.name, '--')).toEqual(names);
      expect(names).toContain('--config');
      expect(names).toContain('--help');
    }
  });

  test('completes the values of options and operands', () => {
    expect(complete('rserpool', 'completion', '')).toEqual(expect.arrayContaining(['bash', 'zsh', 'fish']));
    expect(complete('rserpool', 'completion', '--log-level', '')).toEqual([
      'silent',
      'error',
      'warn',
      'info',
      'debug',
    ]);
    expect(complete('rserpool', 'completion', '--log-level', 'w')).toEqual(['warn']);
  });

  test('leaves file names to bash', () => {
    expect(complete('rserpool', 'completion', '--config', '')).toEqual([]);
    expect(completionScript('bash', tree)).toContain('complete -o default -F _rserpool rserpool');
  });
});

test('fish and zsh scripts name every command and option', () => {
  const [fish, zsh] = [completionScript('fish', tree), completionScript('zsh', tree)];
  for (const command of tree) {
    expect(fish).toContain(`-a ${command.name} `);
    for (const option of command.options) {
      expect(fish).toContain(` -l ${option.name.slice(2)} `);
      expect(zsh).toContain(option.name);
    }
  }
});

for (const shell of ['zsh', 'fish'] as const) {
  test.skipIf(lacks(missingProgram(shell)))(`${shell} accepts its script`, () => {
    const script =
      shell === 'zsh' ? `compdef() { :; }\n${completionScript(shell, tree)}` : completionScript(shell, tree);
    const folder = mkdtempSync(join(tmpdir(), 'rserpool-completion-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, 'script'), script); // it is longer than an argument may be
    expect(execFileSync(shell, [join(folder, 'script')], { encoding: 'utf8' })).toBe('');
  });
}
