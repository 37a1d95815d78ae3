import { componentIdText, receiveStatus, StatusBoard, statusColumns } from '@rserpool/operations';
import { parseHostAndPort } from '@rserpool/pool/internal';
import { componentStatusPort, type ComponentStatusReport } from '@rserpool/wire';
import { CommandError, ExitCode } from '../exit-code.ts';
import type { Output } from '../output/output.ts';
import { defineCommand } from '../program/define-command.ts';
import { duration, flag, parsed, withDefault } from '../settings/setting.ts';

const defaultAddress = { host: '0.0.0.0', port: componentStatusPort };

/** `rserpool status`: shows the status reports of registrars, servers and clients. */
export const statusCommand = defineCommand({
  name: 'status',
  summary: 'collect status reports of registrars, servers and clients, and show them in a table',
  arguments: [],
  settings: {
    listen: withDefault(
      parsed('<host:port>', 'UDP address to listen on (default: 0.0.0.0:2960)', (text) =>
        parseHostAndPort(text, defaultAddress),
      ),
      defaultAddress,
    ),
    refresh: withDefault(duration('<time>', 'time between two updates of the table', { minMs: 100 }), 1000),
    for: duration('<seconds>', 'exit after this time; fails if no report arrived', { minMs: 0 }),
    once: flag('exit after the first report'),
    json: flag('print one JSON object for each report'),
  },
  logLevel: 'info',
  examples: [
    ['status', 'show all components that report to this machine, until Ctrl-C'],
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
    log('info', 'listening', { address: receiver.address });
    const refresh = setInterval(() => {
      board.purge(performance.now());
      if (!settings.json) showBoard(output, board);
    }, settings.refresh);
    const limit = settings.for === undefined ? undefined : setTimeout(() => ending.abort(), settings.for);
    const end = AbortSignal.any([ending.signal, interruption.signal, output.closed]);
    if (!end.aborted) await new Promise((resolve) => end.addEventListener('abort', resolve, { once: true }));
    clearInterval(refresh);
    clearTimeout(limit);
    receiver.close();
    if (!settings.json) showBoard(output, board);
    if (reports === 0 && !interruption.signal.aborted)
      throw new CommandError(ExitCode.failure, 'no component reported');
    return ExitCode.ok;
  },
});

/** On a terminal, the table replaces the previous one. */
function showBoard(output: Output, board: StatusBoard): void {
  if (process.stdout.isTTY) output.line('\u001b[H\u001b[2J');
  output.table(statusColumns, board.rows());
}

function reportRecord(report: ComponentStatusReport, source: string): object {
  return { time: new Date(), source, component: componentIdText(report.sender), ...report };
}
