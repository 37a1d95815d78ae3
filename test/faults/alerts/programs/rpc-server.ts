// A server of the pool `orders`. Its argument names the bug of its version, if any.
import { EventEmitter, on } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { CallError, liveStream, serve } from 'rserpool/rpc';
import type { Call } from 'rserpool/rpc';
import { log } from './log.ts';

const bug = process.argv[2];
const clock = new EventEmitter().setMaxListeners(0);
setInterval(() => clock.emit('tick', Date.now()), 200).unref();

/** Most bugs show only after SIGUSR2 has broken the database of this server. */
let isDatabaseBroken = false;
process.on('SIGUSR2', () => (isDatabaseBroken = true));

async function query(): Promise<void> {
  await sleep(bug === 'small' ? 200 : 30);
  if (!isDatabaseBroken) return;
  if (bug === 'throws') throw new Error('no database');
  if (bug === 'declines') throw new CallError('not-found', 'no such article');
  if (bug === 'slow') await sleep(500);
  if (bug === 'hangs') await new Promise(() => undefined);
}

export class Order {
  items = 0;

  async add(): Promise<number> {
    await query();
    return ++this.items;
  }

  report(): Promise<string> {
    if (bug !== 'crashes') return Promise.resolve('a report');
    return new Promise(() =>
      setImmediate(() => {
        throw new Error('the report has no rows');
      }),
    );
  }

  async *ticks(_input: undefined, call: Call): AsyncGenerator<number> {
    liveStream(call);
    for await (const [timeMs] of on(clock, 'tick', { signal: call.signal })) yield Number(timeMs);
  }
}

await serve('orders', Order, {
  methods: ['add', 'report', 'ticks'],
  log,
  ...(bug === 'small' && { maxConcurrentCalls: 1, maxQueuedCalls: 0 }),
  healthy() {
    if (bug === 'sickens' && isDatabaseBroken) throw new Error('no database');
    return true;
  },
});
