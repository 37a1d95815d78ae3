import { readFileSync } from 'node:fs';
import { releases } from '@rserpool/testkit/releases';
import { describe, expect, test } from 'vitest';
import { correctionProblems } from './changes/correction-rules.ts';
import { finalBreaks, finalBreaksOf04 } from './changes/final-breaks.ts';
import { finalCorrections } from './changes/final-corrections.ts';
import { programs } from './changes/programs.ts';
import { versions } from './versions.ts';

const sectionsOf = (page: string): string[] =>
  readFileSync(new URL(`../../docs/${page}`, import.meta.url), 'utf8').split(/^## /m);
const headingOf = (section: string): string => section.split('\n')[0] ?? '';
const isAboutOneRelease = (section: string): boolean => section.startsWith('From ');

const upgrading = sectionsOf('operations/upgrading.md');
const olderReleases = sectionsOf('reference/older-releases.md');
const sections = [...upgrading, ...olderReleases];

/** A bullet with its further lines, or a row of a table's body. */
const entryPattern = /^ *- .*(?:\n +(?!- )\S.*)*|^\|(?! :?-+:? \|).*$(?!\n\| :?-+:? \|)/gm;
const namesIn = (text: string): string[] => text.match(/(?<=<!-- )[\w.-]+(?= -->)/g) ?? [];

const [lastHeading, ...olderHeadings] = releases.toReversed().map((release) => versions[release].heading);

test('docs/operations/upgrading.md has a section for the last release, and no other', () => {
  expect(upgrading.slice(1).map(headingOf)).toEqual([lastHeading]);
});

test('docs/reference/older-releases.md has a section for each earlier release', () => {
  expect(olderReleases.filter(isAboutOneRelease).map(headingOf)).toEqual(olderHeadings);
});

test('no program is named outside the section of a release, where nothing would check it', () => {
  expect(sections.filter((section) => !isAboutOneRelease(section)).flatMap(namesIn)).toEqual([]);
});

test.each([
  { title: 'final breaks', list: finalBreaks, length: 10 },
  { title: 'final breaks of 0.4.0', list: finalBreaksOf04, length: 9 },
  { title: 'corrections without a second program', list: finalCorrections, length: 39 },
])('the list of $title is closed', ({ list, length }) => {
  expect(list).toHaveLength(length);
  expect(programs.map(({ release, name }) => `${release}/${name}`)).toEqual(
    expect.arrayContaining([...list]),
  );
});

test('each new correction has a second program', () => {
  expect(programs.flatMap(correctionProblems)).toEqual([]);
});

for (const release of releases) {
  const { heading, compatibility } = versions[release];
  const section = sections.find((text) => text.startsWith(`${heading}\n`)) ?? '';
  const names = namesIn(section);
  // A program of an earlier release may show a wrong result of this one.
  const usable = programs.filter(
    (program) =>
      program.release === release || program.comparisons.some(({ released }) => released.release === release),
  );

  describe(heading, () => {
    test('each entry names a program, as <!-- name -->', () => {
      expect(section.match(entryPattern)?.filter((entry) => namesIn(entry).length === 0) ?? []).toEqual([]);
      expect(names.filter((name) => !usable.some((program) => program.name === name))).toEqual([]);
    });

    const corrections = usable.filter(({ comparisons }) =>
      comparisons.some(({ released, isCorrected }) => isCorrected && released.release === release),
    );

    test('each program of the release, and each that corrects it, has an entry', () => {
      const due = usable.filter((program) => program.release === release || corrections.includes(program));
      expect(due.map(({ name }) => name).filter((name) => !names.includes(name))).toEqual([]);
    });

    if (compatibility === undefined)
      test('the entries only correct wrong results, or are final breaks', () => {
        const others = names.filter((name) => !corrections.some((program) => program.name === name));
        expect(others.filter((name) => !finalBreaksOf04.includes(`${release}/${name}`))).toEqual([]);
      });
  });
}
