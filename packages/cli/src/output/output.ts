import { jsonText } from '@rserpool/pool/internal';
import { printable } from '@rserpool/wire';
import stringWidth from 'string-width';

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
    json: (value) => line(escapeControls(jsonText(value))),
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

/** JSON escapes only the control characters below 0x20, but terminals also obey those from 0x7f to 0x9f. The value stays the same. */
function escapeControls(json: string): string {
  return json.replaceAll(/\p{Cc}/gu, (control) => `\\u00${control.charCodeAt(0).toString(16)}`);
}

/** Aligned columns without borders, which are easy to read and to parse. Cells may come from the network, so control characters are escaped. */
export function tableText(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const lines = [head, ...rows].map((row) =>
    row.map(printable).map((text) => ({ text, width: stringWidth(text) })),
  );
  const widths: number[] = [];
  for (const cells of lines)
    for (const [column, { width }] of cells.entries()) widths[column] = Math.max(widths[column] ?? 0, width);
  return lines
    .map((cells) => cells.map(({ text, width }, column) => text + ' '.repeat((widths[column] ?? 0) - width)))
    .map((cells) => cells.join('  ').trimEnd())
    .join('\n');
}
