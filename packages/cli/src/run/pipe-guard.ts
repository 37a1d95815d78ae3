// A pipe ends in the same way whether its writer has finished or was killed. Only the time of the end tells the two apart.
import { addAbortListener } from 'node:events';
import { Readable } from 'node:stream';

/** When one SIGHUP reaches a whole pipeline, the end of the input can be seen just before the signal. */
const signalLagMs = 250;
/** How long a writer may take to exit after SIGHUP. */
const writerExitMs = 3_000;
/** Reading ahead of the jobs shows the end of a pipe when it happens. */
const readAheadBytes = 16 * 2 ** 20;
/** More than a dead writer can have left in its pipe. */
const leftoverBytes = 2 * 2 ** 20;

/** Passes the data of a pipe on. If the pipe ends together with `hangUp`, calls `onCut` instead of passing the end on. */
export function guardPipe(pipe: Readable, hangUp: AbortSignal, onCut: () => void): AsyncIterable<Uint8Array> {
  if (pipe.readableEnded) return pipe; // standard input was named twice
  const queue = new Readable({ objectMode: true, read: () => undefined });
  let queuedBytes = 0;
  let suspectUntilMs = -Infinity;
  const applyBackpressure = (): void => {
    if (queuedBytes < readAheadBytes + (hangUp.aborted ? leftoverBytes : 0)) pipe.resume();
    else pipe.pause();
  };
  addAbortListener(hangUp, () => {
    suspectUntilMs = performance.now() + writerExitMs;
    applyBackpressure();
  });
  pipe.on('data', (part: Buffer) => {
    queuedBytes += part.length;
    queue.push(part);
    applyBackpressure();
  });
  pipe.once('error', (error) => queue.destroy(error));
  pipe.once('end', () => {
    const endedAtMs = performance.now();
    setTimeout(() => (endedAtMs < suspectUntilMs ? onCut() : queue.push(null)), signalLagMs);
  });
  async function* parts(): AsyncGenerator<Uint8Array> {
    for await (const part of queue as AsyncIterable<Buffer>) {
      queuedBytes -= part.length;
      applyBackpressure();
      yield part;
    }
  }
  return parts();
}
