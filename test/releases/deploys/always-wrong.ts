// The programs that are wrong on the last release, in the transport and pair of turn 0. A wrong result of this tree cannot fail them.
import { hash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { lastRelease } from '@rserpool/testkit/releases';
import type { Versions } from './compare.ts';
import type { Program } from './programs.ts';

/** These decide what a program does. */
const sources = ['compare.ts', 'database.ts', 'programs.ts', 'run-program.ts', 'servers.ts'];

const read = (file: string): string => readFileSync(join(import.meta.dirname, file), 'utf8');
const fileOf = (versions: Versions): string => `always-wrong-${versions}.txt`;

function heading(): string {
  const checksum = hash('sha256', sources.map(read).join().replaceAll('\r', '')).slice(0, 16);
  return `# Written by "main.ts --record", for ${lastRelease} and the sources ${checksum}. Each line has SERVER/CLIENT/ENDING and its backlogs.`;
}

/** @returns the programs' names, or undefined if the sources have changed since they were recorded */
export function readAlwaysWrong(versions: Versions): Set<string> | undefined {
  const [first, ...lines] = read(fileOf(versions)).trim().split(/\r?\n/);
  if (first !== heading()) return undefined;
  const words = lines.map((line) => line.split(' '));
  return new Set(words.flatMap(([start, ...backlogs]) => backlogs.map((backlog) => `${start}/${backlog}`)));
}

export function writeAlwaysWrong(versions: Versions, programs: readonly Program[]): void {
  const lines = new Map<string, string>();
  for (const { server, client, ending, backlog } of programs) {
    const start = `${server}/${client}/${ending}`;
    lines.set(start, `${lines.get(start) ?? start} ${backlog}`);
  }
  writeFileSync(join(import.meta.dirname, fileOf(versions)), [heading(), ...lines.values(), ''].join('\n'));
}
