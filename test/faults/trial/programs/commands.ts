import { createInterface } from 'node:readline';
import { report } from '../events.ts';

/** The lines "go" and "rest" on standard input start and stop a client's traffic. Resolves at the end of the input. */
export async function followCommands(play: (until: AbortSignal) => Promise<unknown>): Promise<void> {
  let rest = new AbortController();
  let playing: Promise<unknown> = Promise.resolve();
  report({ event: 'resting' });
  for await (const line of createInterface({ input: process.stdin })) {
    rest.abort();
    await playing;
    if (line === 'rest') report({ event: 'resting' });
    else {
      rest = new AbortController();
      playing = play(rest.signal);
    }
  }
}
