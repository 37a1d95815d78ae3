import { readFileSync } from 'node:fs';

/** Something that a program may rely on, such as `['rserpool ping', '--count']`. A name has no spaces. */
export type Entry = readonly [owner: string, name: string];

const width = 110;

/** Lines are `owner: name name ...`; others are comments. */
export function parseReport(text: string): Entry[] {
  return [...text.matchAll(/^([^#\s].*?): (.+)$/gm)].flatMap(([, owner = '', names = '']) =>
    names.split(' ').map((name): Entry => [owner, name]),
  );
}

/** Sorted, and each entry once. */
export function reportText(entries: readonly Entry[]): string {
  const owners = new Map<string, Set<string>>();
  for (const [owner, name] of entries) owners.set(owner, (owners.get(owner) ?? new Set()).add(name));
  let text = '';
  for (const owner of [...owners.keys()].sort()) {
    let line = `${owner}:`;
    for (const name of [...(owners.get(owner) ?? [])].sort()) {
      if (line.length + name.length >= width && line !== `${owner}:`) {
        text += `${line}\n`;
        line = `${owner}:`;
      }
      line += ` ${name}`;
    }
    text += `${line}\n`;
  }
  return text;
}

export function without(entries: readonly Entry[], others: readonly Entry[]): Entry[] {
  const known = new Set(others.map((entry) => entry.join(': ')));
  return entries.filter((entry) => !known.has(entry.join(': ')));
}

/** Leaves out the members of those exports that `others` names. */
export function withoutMembersOf(entries: readonly Entry[], others: readonly Entry[]): Entry[] {
  // The members of `rserpool types: Session` have the owner `rserpool type Session`.
  const owners = new Set(others.map(([owner, name]) => `${owner.replace(/s$/, '')} ${name}`));
  return entries.filter(([owner]) => !owners.has(owner));
}

export function readReport(file: 'promised.txt' | 'withdrawn.txt'): Entry[] {
  return parseReport(readFileSync(new URL(file, import.meta.url), 'utf8'));
}
