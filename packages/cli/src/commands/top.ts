import { once } from 'node:events';
import { viewJson } from '@rserpool/live-page/view-json';
import { type OpenWatch, openWatch } from '@rserpool/operations';
import { silent } from '@rserpool/pool';
import { topScreen } from '../output/top-screen.ts';
import { ExitCode } from '../exit-code.ts';
import { defineCommand } from '../program/define-command.ts';
import { flag } from '../settings/setting.ts';
import { watchedRegistrars, watchOptions, watchSettings } from '../settings/watch-settings.ts';

const refreshMs = 500;
/** A second screen without a cursor. Lines do not wrap on it, since wide characters would shift all that follows. */
const control = {
  enter: '\u001b[?1049h\u001b[?25l\u001b[?7l',
  leave: '\u001b[?7h\u001b[?25h\u001b[?1049l',
  home: '\u001b[H',
};
const untilLineEnd = '\u001b[K';

/** `rserpool top`: what `dashboard` shows, in the terminal. */
export const topCommand = defineCommand({
  name: 'top',
  summary: 'watch pools, servers, their load and what happens to them, live in the terminal',
  arguments: [watchedRegistrars],
  settings: { json: flag('print what is there now as one JSON object'), ...watchSettings },
  logLevel: 'warn',
  examples: [
    ['top', 'watch the registrars of RSERPOOL_REGISTRAR, or the one on this machine; q ends it'],
    [
      'top 10.0.0.1 --status-listen 10.0.0.9',
      'also count the sessions of clients that use --status-server 10.0.0.9',
    ],
    ['top --json | jq .totals', 'look once'],
  ],
  notes: ['Without a terminal, it prints what is there now, and ends.'],
  async run({ output, log, interruption }, settings, addresses) {
    const isLive = process.stdout.isTTY && !settings.json;
    const ending = new AbortController();
    const signal = AbortSignal.any([interruption.signal, ending.signal]);
    // What is logged would be written over the screen, which says the same.
    const open = await openWatch({
      ...watchOptions(settings, addresses),
      log: isLive && process.stderr.isTTY ? silent : log,
      signal,
    });
    try {
      if (isLive) await showUntilEnd(open, ending, signal);
      else {
        await open.firstLook();
        const view = open.view();
        if (settings.json) output.json(viewJson(view));
        else for (const line of topScreen(view, { columns: Infinity, rows: Infinity })) output.line(line);
      }
    } finally {
      ending.abort();
      open.close();
    }
    return ExitCode.ok;
  },
});

async function showUntilEnd(open: OpenWatch, ending: AbortController, signal: AbortSignal): Promise<void> {
  const { stdin, stdout } = process;
  const draw = (): void => {
    // Some terminals do not know their size, and say 0.
    const size = { columns: stdout.columns || 80, rows: stdout.rows || 24 };
    const lines = topScreen(open.view(), size);
    // Each row is erased before it is written: after a full row, the cursor is still on the last character.
    const rows = Array.from({ length: size.rows }, (_, row) => untilLineEnd + (lines[row] ?? ''));
    stdout.write(control.home + rows.join('\n'));
  };
  const leave = (): void => void stdout.write(control.leave);
  process.once('exit', leave); // a second signal ends the process at once
  stdout.write(control.enter);
  stdout.on('resize', draw);
  if (stdin.isTTY) stdin.setRawMode(true); // each key arrives at once, Ctrl-C too
  stdin.on('data', (keys) => {
    if (/[qQ\u0003]/.test(String(keys))) ending.abort();
  });
  const timer = setInterval(draw, refreshMs);
  draw();
  try {
    if (!signal.aborted) await once(signal, 'abort');
  } finally {
    clearInterval(timer);
    stdout.off('resize', draw);
    if (stdin.isTTY) stdin.setRawMode(false);
    process.off('exit', leave);
    leave();
  }
}
