import type { CliEnd } from '@rserpool/testkit/cli-process';
import { vi } from 'vitest';
import { main } from '../src/main.ts';

/**
 * Runs a command in this process, which takes a hundredth of the time. Use it where signals and standard input do not matter, but
 * not in concurrent tests, because they share standard output.
 */
export async function runHere(args: readonly string[]): Promise<CliEnd> {
  const forgetListeners = [
    ...[remembered(process, 'SIGINT'), remembered(process, 'SIGTERM'), remembered(process, 'SIGHUP')],
    ...[remembered(process.stdout, 'error'), remembered(process.stderr, 'error')],
  ];
  const spies = [vi.spyOn(process.stdout, 'write'), vi.spyOn(process.stderr, 'write')] as const;
  const written = spies.map((spy) => {
    const texts: string[] = [];
    spy.mockImplementation((text, encodingOrDone, done) => {
      texts.push(String(text));
      const onWritten = typeof encodingOrDone === 'function' ? encodingOrDone : done;
      if (onWritten !== undefined) setImmediate(onWritten);
      return true;
    });
    return texts;
  });
  try {
    const code = await main(args);
    const [stdout = '', stderr = ''] = written.map((texts) => texts.join('').trimEnd());
    return { code, stdout, stderr };
  } finally {
    for (const spy of spies) spy.mockRestore();
    for (const forget of forgetListeners) forget();
  }
}

/** Returns a function that removes the listeners that were added since. */
function remembered(emitter: NodeJS.EventEmitter, event: string): () => void {
  const before = emitter.rawListeners(event);
  return () => {
    for (const listener of emitter.rawListeners(event))
      if (!before.includes(listener)) emitter.off(event, listener as () => void);
  };
}
