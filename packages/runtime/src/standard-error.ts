// Node's console survives only the first failed write to standard error. Each later one, on a full disk or into a closed pipe, is an
// uncaught 'error' event. A permanent listener would also hide the errors of the application's own writes, so only ours get one.
import { nextTick } from './real-time.ts';

const ignore = (): void => undefined;

/** Call it before a write to standard error, and its result right after. If that write fails, the process goes on. */
function guardWrite(): () => void {
  // Edge runtimes have no such stream.
  const stream = process.stderr as Partial<NodeJS.WriteStream> | undefined;
  if (stream?.errored !== null) return ignore; // the error of an earlier write is on its way, and ours adds none
  return () => {
    if (stream.errored === null && stream.writableLength === 0) return;
    // The callback of a write behind ours gets the same error, before the stream emits it.
    stream.write?.('', (error) => {
      // Also beside other listeners: each worker thread has that of a pipe, which throws if it is the last one.
      if (error && stream.listeners?.('error').includes(ignore) === false) stream.once?.('error', ignore);
    });
  };
}

/** Prints a line through the console, or loses it if standard error cannot be written. */
export function printToConsole(level: 'warn' | 'error', line: string): void {
  const afterWrite = guardWrite();
  console[level](line);
  afterWrite();
}

/** `process.emitWarning`, whose text is lost if standard error cannot be written. */
export function emitWarning(text: string, kind: string | NodeJS.EmitWarningOptions): void {
  // Node prints it in a tick of its own.
  let afterWrite = ignore;
  nextTick(() => (afterWrite = guardWrite()));
  if (typeof kind === 'string') process.emitWarning(text, kind);
  else process.emitWarning(text, kind);
  nextTick(() => afterWrite());
}
