// Reads the sections of docs/rserpool/papers.md, and runs their commands as printed.
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, onTestFinished } from 'vitest';

const root = fileURLToPath(new URL('../../..', import.meta.url));

export const readPage = (name: string): string => readFileSync(join(root, `docs/${name}.md`), 'utf8');

export function sectionOf(paper: string): string {
  const sections = readPage('rserpool/papers').split(/^## /m);
  return sections.find((section) => section.startsWith(paper)) ?? '';
}

/** Those in code blocks, and those within a sentence. */
export function commandsOf(text: string): string[] {
  const inBlocks = [...text.matchAll(/```\w*\n([^]*?)\n```/g)].flatMap(([, code = '']) => code.split('\n'));
  return [...inBlocks, ...(text.match(/(?<=`)(npx|npm|node|rserpool) [^`]+(?=`)/g) ?? [])];
}

/** The cells of each column whose heading starts so. */
export function columnsOf(text: string, heading: string): string[][] {
  const [head = [], , ...rows] = (text.match(/^\|.*\|$/gm) ?? []).map((line) =>
    line.split('|').map((cell) => cell.trim()),
  );
  return head.flatMap((title, index) =>
    title.startsWith(heading) ? [rows.map((row) => row[index] ?? '')] : [],
  );
}

/** Runs the first command of a text in a new project. @returns its standard output */
export async function runCommandOf(text: string): Promise<string> {
  const cwd = mkdtempSync(join(tmpdir(), 'rserpool-papers-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  symlinkSync(join(root, 'node_modules'), join(cwd, 'node_modules'));
  const env = { ...process.env, npm_config_offline: 'true', npm_config_yes: 'false' };
  const { stdout } = await promisify(execFile)('sh', ['-c', commandsOf(text)[0] ?? 'false'], { cwd, env });
  return stdout;
}

/** For a section that quotes the last line of its command. */
export async function expectLastLine(paper: string): Promise<void> {
  const section = sectionOf(paper);
  const lastLine = (await runCommandOf(section)).trimEnd().split('\n').at(-1);
  expect(columnsOf(section, 'Ours').flat().join()).toContain(`\`${lastLine}\``);
}
