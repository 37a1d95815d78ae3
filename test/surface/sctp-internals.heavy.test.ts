import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { publishedDeclarations } from '../../scripts/npm-packages/published-declarations.ts';
import { modulesOf } from './declarations.ts';
import { parseReport } from './report.ts';
import { sctpInternalsProblems } from './sctp-internals.ts';

const repository = fileURLToPath(new URL('../..', import.meta.url));
const controlBlock = 'packages/sctp/dist/association/control-block.d.ts';

/** The trees of these tests have only SCTP, and AsyncContext is reached from `rserpool`. */
const released = parseReport(readFileSync(new URL('sctp-internals.txt', import.meta.url), 'utf8')).filter(
  (entry) => !entry.includes('AsyncContext'),
);

/** A work tree with a copy of SCTP's built declarations, in which the file of ControlBlock is edited. */
function treeWith(edit: (text: string) => string): string {
  const root = mkdtempSync(join(tmpdir(), 'rserpool-surface-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  symlinkSync(join(repository, 'node_modules'), join(root, 'node_modules'), 'junction');
  for (const path of ['packages/sctp/package.json', 'packages/sctp/dist'])
    cpSync(join(repository, path), join(root, path), {
      recursive: true,
      filter: (file) => !/\.(js|map)$/.test(file),
    });
  writeFileSync(join(root, controlBlock), edit(readFileSync(join(root, controlBlock), 'utf8')));
  return root;
}

/** Adds a member to a class, and one that refers to a new declaration to an interface. */
function plant(text: string, comment: string): string {
  return `${text}\nexport interface Planted { value: number }`
    .replace('class ControlBlock {', `$&\n${comment}\nplantedCount: number;`)
    .replace('interface AssociationEvents {', `$&\n${comment}\nonPlanted(planted: Planted): void;`);
}

test('new members of internal declarations fail the check, and so does a declaration that they reach', () => {
  const root = treeWith((text) => plant(text, '/** New. */'));
  const [problem = '', ...others] = sctpInternalsProblems(modulesOf(root), released);
  expect(others).toEqual([]);
  expect(problem).toContain('mark it /** @internal */');
  expect(problem.trim().split('\n').slice(-4)).toEqual([
    'AssociationEvents: onPlanted',
    'ControlBlock: plantedCount',
    'Planted: value',
    'declarations: Planted',
  ]);
});

test('members that are private or marked as internal pass, and the marked ones are not published', () => {
  const root = treeWith((text) =>
    plant(text, '/** New. @internal */').replace('class ControlBlock {', '$&\nprivate hidden;'),
  );
  expect(sctpInternalsProblems(modulesOf(root), released)).toEqual([]);
  expect(publishedDeclarations(join(root, controlBlock))).not.toMatch(/plantedCount|onPlanted|New\./);
});

test('a released member that is marked as internal fails the check', () => {
  const root = treeWith((text) => text.replace('outboundStreams: number', '/** @internal */ $&'));
  expect(sctpInternalsProblems(modulesOf(root), released)).toEqual([
    expect.stringMatching(/^Gone .*\nControlBlock: outboundStreams\n$/),
  ]);
});

test('a member that is internal but released stays published', () => {
  const root = treeWith((text) => plant(text, '/** Old. @internal but released */'));
  const path = join(root, controlBlock);
  expect(publishedDeclarations(path)).toBe(readFileSync(path, 'utf8'));
});
