import { clearTimeout, setTimeout } from './real-time.ts';

export const maxTimerMs = 2 ** 31 - 1;

const running = new Set<() => void>();

/**
 * A timeout for the application's next read. It does not delay the exit of the process: if nothing else is left to run, no read can come, and
 * it expires at once.
 * @returns a function that cancels it
 */
export function setReaderTimeout(timeoutMs: number, onTimeout: () => void): () => void {
  const cancel = (): void => {
    clearTimeout(timer);
    running.delete(expire);
    if (running.size === 0) process.off('beforeExit', expireAll);
  };
  const expire = (): void => {
    cancel();
    onTimeout();
  };
  const timer = setTimeout(expire, Math.min(timeoutMs, maxTimerMs)).unref();
  if (running.size === 0) process.on('beforeExit', expireAll);
  running.add(expire);
  return cancel;
}

/** In a new turn of the event loop, so that 'beforeExit' comes again if the application then waits for another such timeout. */
function expireAll(): void {
  setTimeout(() => {
    for (const expire of running) expire();
  }, 0);
}
