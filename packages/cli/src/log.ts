import { type Log, logLine } from '@rserpool/pool';
import { limitedLog } from '@rserpool/transport';
import { idText, printable } from '@rserpool/wire';
import { lossyStream } from './output/lossy-stream.ts';
import { jsonText } from './output/output.ts';

/** The values of `--log-level`, from quiet to verbose. */
export const logLevels = ['silent', 'error', 'warn', 'info', 'debug'] as const;

/** Levels in JSON: the numbers of bunyan and pino, which tools that show logs understand. */
const levelNumbers = { error: 50, warn: 40, info: 30, debug: 20 };

/**
 * Logs to standard error: readable lines on a terminal, and one JSON object per line elsewhere. It never blocks: see {@link limitedLog}
 * and {@link lossyStream}.
 */
export function stderrLog(level: (typeof logLevels)[number]): Log {
  const wanted = logLevels.slice(0, logLevels.indexOf(level) + 1);
  const lineOf = process.stderr.isTTY ? readableLine : jsonLine;
  const stream = lossyStream(process.stderr, (count) => lineOf('warn', 'log entries dropped', { count }));
  return limitedLog((lineLevel, event, fields = {}) => {
    if (wanted.includes(lineLevel)) stream.write(`${lineOf(lineLevel, event, fields)}\n`);
  });
}

/** Fields may come from the network, so control characters are escaped. A stack trace keeps its lines. */
export function readableLine(...[level, event, fields = {}]: Parameters<Log>): string {
  const text = logLine(event, fields).split('\n').map(printable).join('\n');
  return `${new Date().toTimeString().slice(0, 8)} ${level.padEnd(5)} ${text}`;
}

function jsonLine(...[level, event, fields]: Parameters<Log>): string {
  const id = fields?.['elementId'];
  const name = typeof id === 'number' && { server: idText(id) };
  return jsonText({
    level: levelNumbers[level],
    time: Date.now(),
    pid: process.pid,
    ...name,
    ...fields,
    msg: event,
  });
}
