import { jsonText } from '@rserpool/pool/internal';
import Table from 'cli-table3';

export { jsonText };

/** The results of a command, on standard output. Logs go to standard error. */
export interface Output {
  line(text: string): void;
  /** One line of JSON. */
  json(value: unknown): void;
  table(head: readonly string[], rows: readonly (readonly string[])[]): void;
  /** Waits until everything is written, the reader has gone, or `stop` fires. Without this, a slow reader would miss the end. */
  flushed(stop: AbortSignal): Promise<void>;
  /** Fires when the reader has gone (`rserpool decode … | head`), so that the command can stop. */
  readonly closed: AbortSignal;
}

/** The part of a stream that {@link streamOutput} needs. */
export interface OutputStream {
  write(text: string, onWritten?: () => void): boolean;
  on(event: 'error', listener: (error: NodeJS.ErrnoException) => void): unknown;
}

/** Writes to a stream. It ignores everything after the reader has gone, and throws any other error. */
export function streamOutput(stream: OutputStream): Output {
  const closing = new AbortController();
  stream.on('error', (error) => {
    if (error.code !== 'EPIPE' && error.code !== 'ECONNRESET') throw error;
    closing.abort();
  });
  const line = (text: string): void => {
    if (!closing.signal.aborted) stream.write(`${text}\n`);
  };
  return {
    line,
    json: (value) => line(jsonText(value)),
    table: (head, rows) => line(tableText(head, rows)),
    flushed: (stop) =>
      new Promise((resolve) => {
        const done = (): void => {
          stop.removeEventListener('abort', done);
          resolve();
        };
        stop.addEventListener('abort', done);
        if (stop.aborted || closing.signal.aborted) done();
        else stream.write('', done);
      }),
    closed: closing.signal,
  };
}

const noFrame = { top: '', bottom: '', left: '', right: '', mid: '' };

/** Aligned columns without borders, which are easy to read and to parse. */
export function tableText(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const table = new Table({
    head: [...head],
    style: { head: [], border: [], 'padding-left': 0, 'padding-right': 2 },
    chars: {
      ...noFrame,
      'top-mid': '',
      'top-left': '',
      'top-right': '',
      'bottom-mid': '',
      'bottom-left': '',
      'bottom-right': '',
      'left-mid': '',
      'mid-mid': '',
      'right-mid': '',
      middle: '',
    },
  });
  for (const row of rows) table.push([...row]);
  return table
    .toString()
    .split('\n')
    .map((row) => row.trimEnd())
    .join('\n');
}
