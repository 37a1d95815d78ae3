// Reads the recipes of docs/rpc/frameworks.md and docs/tools/http-gateway.md, so that the checks run what the pages show.
import { readFileSync } from 'node:fs';

export function textOf(page: string): string {
  return readFileSync(new URL(`../../../docs/${page}`, import.meta.url), 'utf8');
}

/** A block of code is a file if its first line is a comment with the file's path. */
export function filesOn(page: string): Map<string, string> {
  const blocks = textOf(page).matchAll(/```\w+\n(?:\/\/|<!--) (\S+\.\w+)(?: -->)?\n(.*?)```/gs);
  return new Map(Array.from(blocks, ([, path = '', code = '']) => [path, code]));
}

/** The commands that end with the comment `# prints OUTPUT`. */
export function printingCommandsOn(page: string): { command: string; output: string }[] {
  const lines = textOf(page).matchAll(/^(.+?) +# prints (.+)$/gm);
  return Array.from(lines, ([, command = '', output = '']) => ({ command, output }));
}
