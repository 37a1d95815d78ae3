import { setTimeout as sleep } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { until } from '@rserpool/testkit/until';
import { expect, test, vi } from 'vitest';
import type { Call } from '../../src/index.ts';
import { all, failureOf, servedPool } from '../calls-world.ts';

class Counter {
  count = 0;
  add(): number {
    return ++this.count;
  }
  addLater(): void {
    setTimeout(() => this.add(), 10);
  }
  hang(): Promise<void> {
    this.add();
    return new Promise(() => undefined);
  }
  where(_: undefined, { context }: Call): unknown {
    return context;
  }
  async *follow(_: undefined, { context }: Call): AsyncGenerator {
    for (const item of [this.count, context]) yield await Promise.resolve(item);
  }
}

test('a handler that never returns blocks its session only for a while', async () => {
  // The server looks for such handlers as often as its client asks for signs of life, so this client has the default timeout.
  const counter = (await servedPool(Counter)).newClient({ silenceTimeoutMs: undefined }).session();
  await counter.add();
  const hung = failureOf(counter.hang(undefined, { timeoutMs: 500 }));
  expect(await counter.add(undefined, { timeoutMs: 20_000 })).toBe(2);
  expect(await hung).toEqual(['timeout', undefined]);
});

test('a server lets go of an idle session, and logs a change that came after its call', async () => {
  const log = vi.fn();
  const counter = (await servedPool(Counter, { log })).pool.session();
  await counter.addLater();
  await until(() => log.mock.calls.some(([, event]) => event === 'change of a state lost'));
  expect(await counter.add()).toBe(1);
});

test('rebalancing moves other sessions, and leaves one with a stream alone', async () => {
  const { pool, addServer } = await servedPool(Counter, {
    context: 'busy',
    load: () => 1,
    rebalanceIntervalMs: 100,
  });
  const items = await all(pool.session().follow(), async (count) => {
    if (count > 1) return;
    const others = Array.from({ length: 4 }, () => pool.session());
    const places = (): Promise<unknown[]> => Promise.all(others.map((other) => other.where()));
    await places();
    await addServer({ context: 'idle', load: () => 0 });
    while (!(await places()).includes('idle')) await sleep(50);
  });
  expect(items).toEqual([0, 'busy']);
});

test('after large texts, an idle process keeps no large buffers', async () => {
  const { pool } = await servedPool({ echo: (text: string) => text });
  setFlagsFromString('--expose-gc');
  const bufferBytes = (): number => (runInNewContext('gc()'), process.memoryUsage().arrayBuffers);
  await pool.echo('');
  const before = bufferBytes();
  for (const length of [100_000, 400_000, 1_000_000, 1]) await pool.echo('x'.repeat(length));
  await expect.poll(() => bufferBytes() - before, { timeout: 20_000, interval: 200 }).toBeLessThan(500_000);
});

test('a server that has drained is freed', async () => {
  const { pool, addServer, replace } = await servedPool(Counter);
  const server = await addServer().then((element) => new WeakRef(element));
  await replace('drain');
  await pool.session().add();
  await replace('drain');
  setFlagsFromString('--expose-gc');
  const afterCollection = (): boolean => (runInNewContext('gc()'), server.deref() === undefined);
  await expect.poll(afterCollection, { timeout: 20_000, interval: 500 }).toBe(true);
});

test('a client whose servers are replaced quickly does not warn that none answers', async () => {
  const { newClient, replace } = await servedPool(Counter);
  const waitsMs: number[] = [];
  let sinceMs = performance.now();
  const counter = newClient({
    log: (level, event) => {
      if (level === 'warn' && event.startsWith('no element')) waitsMs.push(performance.now() - sinceMs);
    },
  }).session();
  await counter.add();
  for (const endMs = sinceMs + 8_000; sinceMs < endMs; sinceMs = performance.now()) {
    await replace('abort');
    await counter.add();
  }
  expect(waitsMs.filter((waitMs) => waitMs < 1_000)).toEqual([]);
});
