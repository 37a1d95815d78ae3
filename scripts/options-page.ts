// Writes docs/reference/options.md from the comments of the library's options: `npm run docs:options`.
// With `--check` it writes nothing, and fails if the page is stale. It always fails if an option lacks a comment, a default or a section.
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { format, resolveConfig } from 'prettier';
import { membersOf } from './options-page/members.ts';
import type { Member } from './options-page/members.ts';
import { preface, sections } from './options-page/sections.ts';
import type { Section } from './options-page/sections.ts';

const path = fileURLToPath(new URL('../docs/reference/options.md', import.meta.url));
const problems: string[] = [];
const optionSections = sections.filter(({ isResult, entry }) => !isResult && entry === undefined);
const optionsByType = new Map(
  optionSections.flatMap(({ types }) => types).map((type) => [type, membersOf(type)]),
);

/** The types that have this very option, and not just one of its name. */
function typesWith({ declaration }: Member): string[] {
  return [...optionsByType].flatMap(([type, options]) =>
    options.some((option) => option.declaration === declaration) ? type : [],
  );
}

function belongsTo(option: Member, { types }: Section): boolean {
  return typesWith(option).sort().join() === types.toSorted().join();
}

function unsortedMembersIn(section: Section): Member[] {
  const { types, entry, isResult } = section;
  if (isResult) return types.flatMap((type) => membersOf(type, entry));
  if (entry === undefined) return membersOf(types[0] ?? '').filter((option) => belongsTo(option, section));
  return types.flatMap((type) => membersOf(type, entry)).filter((option) => typesWith(option).length === 0);
}

function introductionOf({ introduction, types, entry }: Section): string {
  if (typeof introduction === 'string') return introduction;
  const shared = membersOf(types[0] ?? '', entry).filter((option) => typesWith(option).length > 0);
  return introduction(
    shared
      .map(({ name }) => `\`${name}\``)
      .sort()
      .join(', '),
  );
}

function membersIn(section: Section): Member[] {
  const members = unsortedMembersIn(section).filter(({ name }) => section.omitted?.includes(name) !== true);
  const first = section.first?.split(' ') ?? [];
  for (const name of first)
    if (!members.some((member) => member.name === name)) problems.push(`${section.heading} has no ${name}`);
  const rank = ({ name }: Member): number => (first.includes(name) ? first.indexOf(name) : first.length);
  return members.sort((a, b) => rank(a) - rank(b));
}

function entryOf(member: Member, { heading, defaults, absentByDefault, isResult }: Section): string {
  const { name, type, comment, isRequired } = member;
  const [meaning = '', stated] = isResult ? [comment] : comment.split(/(?:^|\s+)Default(?::|(?= \d)) (.*)$/);
  const value: unknown = defaults && Reflect.get(defaults, name);
  const absent = absentByDefault?.includes(name) === true ? 'none.' : undefined;
  const fallback = typeof value === 'number' ? `${value.toLocaleString('en-US')}.` : (stated ?? absent);
  if (meaning === '') problems.push(`${heading}: ${name} has no comment`);
  if (fallback === undefined && !isResult && !isRequired)
    problems.push(`${heading}: the comment of ${name} does not end with "Default: …"`);
  const text = `**\`${name}\`**: \`${type}\`${isResult ? '' : defaultClause(fallback)}\n\n${meaning}`;
  return `- ${withCodeMarked(text).replaceAll('\n', '\n  ')}`;
}

/** The preface says once that an option without this clause is unset by default. */
function defaultClause(fallback: string | undefined): string {
  if (fallback === undefined) return '. Required.';
  return fallback === 'none.' ? '' : `. Default: ${fallback}`;
}

/** Comments write variables and string values without backticks. */
function withCodeMarked(text: string): string {
  return text.replace(/`[^`]*`|\bRSERPOOL_\w+|\B'[\w.-]+'\B/g, (word) =>
    word.startsWith('`') ? word : `\`${word}\``,
  );
}

function linkTo({ heading }: Section): string {
  const title = heading.replace(/^#+ /, '');
  const anchor = title
    .toLowerCase()
    .replace(/[^\w ]/g, '')
    .replaceAll(' ', '-');
  return `[${title}](#${anchor})`;
}

for (const [type, options] of optionsByType)
  for (const option of options)
    if (!optionSections.some((section) => belongsTo(option, section)))
      problems.push(`${type}.${option.name} fits no section of scripts/options-page/sections.ts`);

const mainSections = sections.filter(({ heading }) => heading.startsWith('## '));
const parts = [
  '<!-- Written by `npm run docs:options` from the comments in the source. Change those, not this page. -->',
  preface,
  `Sections: ${mainSections.map(linkTo).join(', ')}.`,
  ...sections.flatMap((section) => [
    section.heading,
    introductionOf(section),
    ...membersIn(section).map((member) => entryOf(member, section)),
  ]),
];
const page = await format(parts.join('\n\n'), { ...(await resolveConfig(path)), filepath: path });

if (!process.argv.includes('--check')) writeFileSync(path, page);
else if (readFileSync(path, 'utf8') !== page)
  problems.push('docs/reference/options.md is stale: run `npm run docs:options`');
for (const problem of problems) console.error(problem);
if (problems.length > 0) process.exitCode = 1;
