import { copyFile, mkdir } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { dirname, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { messageOf } from '@rserpool/runtime';
import { CommandError, ExitCode } from '../exit-code.ts';
import { defineCommand } from '../program/define-command.ts';
import { text } from '../settings/setting.ts';

/** `rserpool live`: the page of `@rserpool/live-page`, which needs no server. */
export const liveCommand = defineCommand({
  name: 'live',
  summary: 'watch a pool survive in your browser: print the address of a page in which one runs',
  arguments: [],
  settings: { output: text('<file>', 'copy the page to this file, for example for a web server') },
  logLevel: 'warn',
  examples: [
    ['live', 'open the printed address in a browser, and press 1 to kill a server'],
    ['live --output public/live.html', 'publish the page; it is one file, and requests nothing'],
  ],
  async run({ output }, values) {
    const page = createRequire(import.meta.url).resolve('#live.html');
    if (values.output !== undefined) await copyPage(page, values.output);
    output.line(pathToFileURL(resolve(values.output ?? page)).href);
    return ExitCode.ok;
  },
});

async function copyPage(page: string, file: string): Promise<void> {
  try {
    await mkdir(dirname(file), { recursive: true });
    await copyFile(page, file);
  } catch (cause) {
    throw new CommandError(
      ExitCode.failure,
      `--output: cannot write the file '${file}': ${messageOf(cause)}`,
      { cause },
    );
  }
}
