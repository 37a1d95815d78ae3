// What the manual says about the command, held against the command.
import { readdirSync, readFileSync } from 'node:fs';
import type { Command } from 'commander';
import { expect, test } from 'vitest';
import { exitCodeMeanings } from '../src/exit-code.ts';
import { buildProgram } from '../src/program/program.ts';

const docs = new URL('../../../docs/', import.meta.url);
const page = (name: string): string => readFileSync(new URL(name, docs), 'utf8');
const program = await buildProgram(() => undefined);

test('the reference lists the exit codes', () => {
  for (const [code, meaning] of exitCodeMeanings)
    expect(page('reference/commands.md').replace(/ +/g, ' ')).toContain(` ${code} ${meaning}\n`);
});

test('each command line of the manual has only options that its command takes', () => {
  const lines = readdirSync(docs, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .flatMap((name) => [
      ...page(name)
        .replaceAll('\\\n', '')
        .matchAll(/(?<![\w/-])rserpool ([a-z][^`\n]*)/g),
    ])
    .map(([, line = '']) => line.replace(/'[^']*'|"[^"]*"/g, 'TEXT').split(/[|#]|:::/)[0] ?? '');
  const checked = lines.flatMap((line) => {
    const words = line.split(/\s+/);
    const command = commandOf(program, words);
    const known = ['--help', ...command.options.map(({ long }) => long)];
    const options = words.slice(0, programAt(words)).flatMap((word) => /^--[a-z-]+/.exec(word) ?? []);
    return options.map((option) => ({ line, option, isKnown: known.includes(option) }));
  });
  expect(checked.length).toBeGreaterThan(100);
  expect(checked.filter(({ isKnown }) => !isKnown)).toEqual([]);
});

function commandOf(parent: Command, [first, ...rest]: readonly string[]): Command {
  const command = parent.commands.find((child) => child.name() === first);
  return command === undefined ? parent : commandOf(command, rest);
}

/** Options behind the program of `run` are that program's. */
function programAt(words: readonly string[]): number {
  const index = words.findIndex((word) => words[0] === 'run' && word.startsWith('./'));
  return index === -1 ? words.length : index;
}
