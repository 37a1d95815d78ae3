// The table for users of RSPLIB may name only commands, options, services and timers that exist.
import { readFileSync } from 'node:fs';
import { defaultTimers } from '@rserpool/pool-engine';
import { expect, test } from 'vitest';
import { buildProgram } from '../src/program/program.ts';

const page = readFileSync(new URL('../../../docs/rserpool/rsplib.md', import.meta.url), 'utf8');
const section = /## Programs and options[^#]*/.exec(page)?.[0] ?? '';
/** A program's rows begin with the one that names it. */
const programs = section
  .split(/^(?=\| `)/m)
  .slice(1)
  .map((rows) => ({
    name: /`rserpool (\w+)`/.exec(rows)?.[1],
    ours: rows
      .split('\n')
      .map((row) => row.split('|')[4] ?? '')
      .join(' '),
  }));
const { commands } = await buildProgram(() => undefined);

test("the table has RSPLIB's nine programs", () => {
  expect(programs).toHaveLength(9);
});

test.each(programs)('the command $name has what the table names', ({ name, ours }) => {
  const command = commands.find((each) => each.name() === name);
  expect(command).toBeDefined();
  for (const [flag] of ours.matchAll(/--[\w-]+/g))
    expect(command?.options.map(({ long }) => long)).toContain(flag);
  for (const [, service] of ours.matchAll(/`(\w[\w-]*)`/g))
    expect(command?.registeredArguments[0]?.argChoices).toContain(service);
  for (const [, timer] of ours.matchAll(/--timer (\w+)/g))
    expect(Object.keys(defaultTimers)).toContain(timer);
});
