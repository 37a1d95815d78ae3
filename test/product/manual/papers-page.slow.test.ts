// Runs the commands of docs/rserpool/papers.md, and compares their output with the page's tables.
import { expect, test } from 'vitest';
import { columnsOf, commandsOf, expectLastLine, readPage, runCommandOf, sectionOf } from './papers-page.ts';

/** A column of the printed table, without confidence intervals. */
function printedMeans(stdout: string, heading: string): string[] {
  const [means = ''] = stdout.split('\nDifferences to');
  const [head = [], ...rows] = (means.match(/^\S.* {2}.*$/gm) ?? []).map((line) => line.split(/ {2,}/));
  const index = head.findIndex((title) => title.startsWith(heading));
  expect(index, stdout).not.toBe(-1);
  return rows.map((row) => row[index]?.replace(/ ±.*/, '') ?? '');
}

/** A column of Table 1, whose cells are `LU / LU-DPF (gain)`: first the times of LU, then those of LU-DPF. */
function table1Times(heading: string): string[] {
  const [cells = []] = columnsOf(sectionOf('KiVS'), heading);
  return [0, 2].flatMap((word) => cells.map((cell) => cell.split(' ')[word] ?? ''));
}

test('each section has one picture and one command, and the page has no other command', () => {
  const sections = ['GLOBECOM', 'ICDS', 'IJAIT', 'The default session', 'KiVS', 'ATNAC'].map(sectionOf);
  for (const section of sections) expect(section.match(/^!\[/gm)).toHaveLength(1);
  expect(commandsOf(readPage('rserpool/papers'))).toEqual(sections.map((section) => commandsOf(section)[0]));
});

test("KiVS: the command prints the page's Table 1", async () => {
  const section = sectionOf('KiVS');
  const stdout = await runCommandOf(section);
  expect(printedMeans(stdout, 'handling time')).toEqual(table1Times('Simulated'));
  expect(printedMeans(stdout, 'paper')).toEqual(table1Times('Paper'));
});

test("ICDS: the command prints the page's goodputs", async () => {
  const section = sectionOf('ICDS');
  const stdout = await runCommandOf(section);
  expect(printedMeans(stdout, 'state cookies').map(Number)).toEqual(
    columnsOf(section, 'Cookies').flat().map(Number),
  );
  expect([printedMeans(stdout, 'goodput (%')]).toEqual(columnsOf(section, 'Ours'));
});

test("IJAIT: the command prints the page's utilizations and speeds", async () => {
  const section = sectionOf('IJAIT');
  const stdout = await runCommandOf(section);
  const intervalsS = printedMeans(stdout, 'sessionKeepAliveS');
  const at = (intervalS: string, heading: string): string[] =>
    printedMeans(stdout, heading).filter((_, row) => intervalsS[row] === intervalS);
  expect([at('1', 'utilization'), at('1', 'handling speed'), at('100', 'handling speed')]).toEqual(
    columnsOf(section, 'Ours'),
  );
});

// Any change to the client's random pauses moves the numbers with commits a little.
test("the default session: the command agrees with the page's first table", async () => {
  const [section = ''] = sectionOf('The default session').split('###');
  const stdout = await runCommandOf(section);
  const speeds = printedMeans(stdout, 'handling speed');
  const [plain, commits = []] = columnsOf(section, 'Speed');
  const [givenUp = []] = columnsOf(section, 'Gave up');
  const largestGap = (printed: string[], shown: string[]): number =>
    Math.max(...[0, 1, 2].map((row) => Math.abs(Number(printed[3 + row]) - Number(shown[row]))));
  expect(speeds.slice(0, 3)).toEqual(plain);
  expect(largestGap(speeds, commits)).toBeLessThan(1.5);
  expect(largestGap(printedMeans(stdout, 'failed'), givenUp)).toBeLessThan(0.5);
});

test('GLOBECOM: the demo ends as the page says', () => expectLastLine('GLOBECOM'));

test('the short simulation of the simulator page agrees with the column Simulated as shipped', async () => {
  const [, example = ''] = readPage('rserpool/simulator').split('this shorter simulation');
  const printed = printedMeans(await runCommandOf(example), 'handling time');
  const shown = table1Times('Simulated as shipped').filter((_, row) => row % 5 === 0);
  expect(printed).toHaveLength(2);
  for (const [index, seconds] of printed.entries())
    expect(Math.abs(Number(seconds) / Number(shown[index]) - 1)).toBeLessThan(0.02);
});
