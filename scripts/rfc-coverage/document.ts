import { sectionKey } from './coverage.ts';
import type { CitingFile, Coverage, CoverageScope } from './coverage.ts';
import type { Rfc, Section } from './sections.ts';

/** A report that tells the coverage of RFCs. */
export interface CoveragePage extends CoverageScope {
  readonly title: string;
  /** The file with the notes. */
  readonly notesPath: string;
  /** How citations are written, as an example. */
  readonly citation: string;
  /** What is deliberately different or missing, by section; Markdown for a cell of a table. */
  readonly notes: Readonly<Record<string, string>>;
}

/** A cell of the table names at most this many files. */
const mostFiles = 4;

export function renderDocument(coverage: Coverage, page: CoveragePage): string {
  return [
    `# ${page.title}`,
    '',
    'Which source implements each section of the RFCs, and which test shows it. A script finds the files by the citations in their',
    `comments and in the names of tests (\`${page.citation}\`); files that cite little else come first. \`npm run docs:check\` fails`,
    'when a section that must be implemented has no source or no test.',
    '',
    ...page.rfcs.flatMap((rfc) => renderRfc(rfc, coverage, page)),
  ].join('\n');
}

/** Readable texts about what is wrong with the coverage; empty if nothing is. */
export function findGaps(coverage: Coverage, page: CoveragePage): string[] {
  const problems = [...coverage.problems];
  const unused = new Set(Object.keys(page.notes));
  for (const rfc of page.rfcs) {
    for (const section of rfc.sections) {
      const key = sectionKey(rfc.number, section.number);
      unused.delete(key);
      problems.push(...gapsOf(rfc, section, coverage, page));
    }
  }
  for (const key of unused) problems.push(`${page.notesPath}: there is no section ${key}`);
  return problems;
}

function gapsOf(rfc: Rfc, section: Section, coverage: Coverage, page: CoveragePage): string[] {
  const { sources, tests, note } = rowOf(rfc, section, coverage, page);
  const name = `RFC ${rfc.number} section ${section.number} (${section.title})`;
  if (section.kind === 'optional') {
    if (sources.length > 0 || note !== undefined) return [];
    return [`${name}: no source cites it, and ${page.notesPath} does not say what we do instead`];
  }
  if (section.kind !== 'normative') return [];
  const problems: string[] = [];
  if (sources.length === 0) problems.push(`${name}: no source cites it`);
  if (tests.length === 0) problems.push(`${name}: no test cites it`);
  return problems;
}

interface Row {
  readonly sources: readonly CitingFile[];
  readonly tests: readonly CitingFile[];
  readonly note: string | undefined;
}

function rowOf({ number }: Rfc, section: Section, coverage: Coverage, { notes }: CoveragePage): Row {
  const key = sectionKey(number, section.number);
  const { sources = [], tests = [] } = coverage.sections.get(key) ?? {};
  return { sources, tests, note: notes[key] };
}

function renderRfc(rfc: Rfc, coverage: Coverage, page: CoveragePage): string[] {
  const rows: string[] = [];
  const prose: Section[] = [];
  for (const section of rfc.sections) {
    const row = rowOf(rfc, section, coverage, page);
    const isCited = row.sources.length + row.tests.length > 0;
    if (section.kind === 'normative' || isCited || row.note !== undefined)
      rows.push(renderRow(rfc, section, row, coverage));
    else prose.push(section);
  }
  return [
    `## RFC ${rfc.number}: ${rfc.title}`,
    '',
    '| Section | Source | Tests | Different or missing |',
    '| --- | --- | --- | --- |',
    ...rows,
    '',
    `Nothing to implement in: ${prose.map(({ number, title }) => `${number} ${title}`).join(', ')}.`,
    '',
  ];
}

function renderRow(rfc: Rfc, section: Section, row: Row, coverage: Coverage): string {
  const link = `[${section.number}](https://www.rfc-editor.org/rfc/rfc${rfc.number}#section-${section.number})`;
  const cells = [
    `${link} ${fullTitle(rfc, section).replaceAll('_', String.raw`\_`)}`,
    renderFiles(row.sources, coverage.sources),
    renderFiles(row.tests, coverage.tests),
    row.note ?? '',
  ];
  return `| ${cells.join(' | ')} |`;
}

/** With the title of the section around it where the RFC has the same title more than once. */
function fullTitle({ sections }: Rfc, { number, title }: Section): string {
  const parent = sections.find((other) => other.number === number.slice(0, number.lastIndexOf('.')));
  const isUnique = sections.filter((other) => other.title === title).length === 1;
  return isUnique || parent === undefined ? title : `${parent.title}: ${title}`;
}

function renderFiles(files: readonly CitingFile[], all: readonly string[]): string {
  if (files.length === 0) return '–';
  const shown = files.slice(0, files.length > mostFiles + 1 ? mostFiles : files.length);
  const links = shown.map(({ path }) => `[${shortName(path, all)}](${path})`);
  const more = files.length - shown.length;
  return links.join(', ') + (more > 0 ? ` and ${more} more` : '');
}

/** As many of the last parts of the path as tell it from all others; `asap/cookie`, since a word alone says little. */
function shortName(path: string, all: readonly string[]): string {
  const parts = partsOf(path);
  for (let count = parts.at(-1)?.includes('-') === true ? 1 : 2; count < parts.length; count++) {
    const name = parts.slice(-count).join('/');
    if (all.every((other) => other === path || !`/${partsOf(other).join('/')}`.endsWith(`/${name}`)))
      return name;
  }
  return parts.join('/');
}

/** `packages/wire/src/asap/cookie.ts`: wire, asap, cookie */
function partsOf(path: string): string[] {
  const parts = path.replace(/(\.test)?\.ts$/, '').split('/');
  return parts.filter((part) => !['packages', 'src', 'test'].includes(part));
}
