const cleanups: (() => void)[] = [];

/** Runs synchronous work when the process exits. One listener serves all elements, because Node warns about more than ten. */
export function atExit(cleanUp: () => void): void {
  if (cleanups.push(cleanUp) === 1) process.on('exit', () => cleanups.forEach((each) => each()));
}

export function sleepSync(timeMs: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, timeMs);
}
