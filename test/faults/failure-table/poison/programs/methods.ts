import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { liveStream } from 'rserpool/rpc';
import type { Call } from 'rserpool/rpc';
import { die } from './die.ts';
import { served } from './setting.ts';

/** Lets earlier answers leave the process first, so that the progress of each call is the same in every run. */
async function dieSoon(): Promise<never> {
  await sleep(Number(process.env['DEATH_DELAY_MS'] ?? 200));
  return die();
}

export class Methods {
  ping(): string {
    return served;
  }

  work(): Promise<string> {
    return sleep(1_000, served);
  }

  kill(input: string): Promise<string> {
    return dieSoon().then(() => input);
  }

  async *killBeforeItems(input: string): AsyncGenerator<string> {
    await dieSoon();
    yield input;
  }

  async *killAfterItems(input: string): AsyncGenerator<number> {
    yield* [1, 2, input.length];
    await dieSoon();
  }

  async *killLive(_: string, call: Call): AsyncGenerator<number> {
    liveStream(call);
    yield process.pid;
    await dieSoon();
  }

  async killInStep(_: string, call: Call): Promise<void> {
    await call.step('first', () => 1);
    await call.step('second', () => 2);
    await call.step('third', dieSoon);
  }

  async *quiet(_: undefined, call: Call): AsyncGenerator<string> {
    liveStream(call);
    await once(call.signal, 'abort');
    yield 'too late';
  }
}
