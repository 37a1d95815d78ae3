import { componentIdText, receiveStatus, StatusBoard, statusColumns } from '@rserpool/operations';
import { parseHostAndPort } from '@rserpool/pool/internal';
import { componentStatusPort, type ComponentStatusReport } from '@rserpool/wire';
import { CommandError, ExitCode } from '../exit-code.ts';
import type { Output } from '../output/output.ts';
import { defineCommand } from '../program/define-command.ts';
import { flag, parsed, timerDuration, withDefault } from '../settings/setting.ts';

const defaultAddress = { host: '127.0.0.1', port: componentStatusPort };
const onlyHereText = 'only this machine can report; for other machines too, use --listen 0.0.0.0';

/** `rserpool status`: shows the status reports of registrars, servers and clients. */
export const statusCommand = defineCommand({
  name: 'status',
  summary: 'collect status reports of registrars, servers and clients, and show them in a table',
  arguments: [],
  settings: {
    listen: withDefault(
      parsed('<host:port>', 'UDP address to listen on (default: 127.0.0.1:2960)', (text) =>
        parseHostAndPort(text, defaultAddress),
      ),
      defaultAddress,
    ),
    refresh: withDefault(
      timerDuration('<time>', 'time between two updates of the table', { minMs: 100 }),
      1000,
    ),
    for: timerDuration('<seconds>', 'exit after this time; fails if no report arrived', { minMs: 0 }),
    once: flag('exit after the first report'),
    json: flag('print one JSON object for each report'),
  },
  logLevel: 'info',
  examples: [
    ['status', 'show the components of this machine that report, until Ctrl-C'],
    ['status --listen 0.0.0.0', 'also take reports from other machines; anybody can send one'],
    ['status --json --for 10', 'print every report for ten seconds'],
    ['registrar --status-server 127.0.0.1 --status-interval 500ms', 'start a registrar that reports to it'],
  ],
  async run({ output, log, interruption }, settings) {
    const ending = new AbortController();
    const board = new StatusBoard();
    let reports = 0;
    const receiver = await receiveStatus(settings.listen, log, (report, source) => {
      reports++;
      board.add(report, source, performance.now());
      if (settings.json) output.json(reportRecord(report, source));
      if (settings.once) ending.abort();
    });
    const note = settings.listen.host === defaultAddress.host ? onlyHereText : undefined;
    log('info', 'listening', { address: receiver.address, ...(note && { text: note }) });
    const refresh = setInterval(() => {
      board.purge(performance.now());
      if (!settings.json) showBoard(output, board, note);
    }, settings.refresh);
    const limit = settings.for === undefined ? undefined : setTimeout(() => ending.abort(), settings.for);
    const end = AbortSignal.any([ending.signal, interruption.signal, output.closed]);
    if (!end.aborted) await new Promise((resolve) => end.addEventListener('abort', resolve, { once: true }));
    clearInterval(refresh);
    clearTimeout(limit);
    receiver.close();
    if (!settings.json) showBoard(output, board, note);
    if (reports === 0 && !interruption.signal.aborted)
      throw new CommandError(ExitCode.failure, `no component reported${note ? `; ${note}` : ''}`);
    return ExitCode.ok;
  },
});

/** On a terminal, the table replaces the previous one and the log, so the note is repeated there. */
function showBoard(output: Output, board: StatusBoard, note: string | undefined): void {
  if (process.stdout.isTTY) output.line('\u001b[H\u001b[2J');
  output.table(statusColumns, board.rows());
  if (process.stdout.isTTY && note !== undefined) output.line(`\n(${note})`);
}

function reportRecord(report: ComponentStatusReport, source: string): object {
  return { time: new Date(), source, component: componentIdText(report.sender), ...report };
}
