// Reads the code blocks of a page, for tests that follow its instructions.
import { readFileSync } from 'node:fs';

export interface Block {
  readonly language: string;
  readonly code: string;
  /** The file as which the text before the block tells the reader to save it. */
  readonly file: string | undefined;
}

/** @param page its path in the repository */
export const readPage = (page: string): string =>
  readFileSync(new URL(`../../../${page}`, import.meta.url), 'utf8');

export function blocksOf(text: string): Block[] {
  return Array.from(
    text.matchAll(/(.*?)```(\w+)\n(.*?)```/gs),
    ([, before = '', language = '', code = '']) => ({
      language,
      code,
      file: /\bas\s`([\w-]+\.\w+)`:\s*$/.exec(before)?.[1],
    }),
  );
}

/** The guide's two halves: the first creates and compiles a project, and the second runs it. */
export function guideParts(): { setup: string; usage: string } {
  const [setup = '', usage] = readPage('docs/rpc/guide.md').split('\n## Run the pool\n');
  if (usage === undefined) throw new Error("The guide has no heading 'Run the pool'.");
  return { setup, usage };
}
