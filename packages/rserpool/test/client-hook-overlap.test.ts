import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { ClientHook } from '../src/index.ts';
import { deferred } from '../src/waiting.ts';
import { all, servedPool } from './calls-world.ts';

async function* list(): AsyncGenerator<number> {
  for (const number of [1, 2, 3, 4]) yield await sleep(30, number);
}
class Numbers {
  async *list(): AsyncGenerator<number> {
    yield* list();
  }
}
const twice: ClientHook = (_, next) => Promise.any([next(), next()]);

test.each<[string, ClientHook]>([
  ['hedges', (_, next) => Promise.any([next(), sleep(70).then(next)])],
  ['does not return its try', (_, next) => void next()],
])('a stream is complete if a client hook %s', async (_, around) => {
  const pool = (await servedPool({ list })).newClient({ around });
  expect(await all(pool.list())).toEqual([1, 2, 3, 4]);
});

test('two tries at once fail a stream instead of truncating it', async () => {
  const pool = (await servedPool(Numbers)).newClient({ around: twice });
  const error = { code: 'invalid-argument' };
  await expect(all(pool.session().list())).rejects.toMatchObject({ errors: [error, error] });
  const stateless = (await servedPool({ list })).newClient({ around: twice });
  await expect(all(stateless.list())).rejects.toMatchObject({ errors: [error, error] });
});

test('a client hook that waits beyond the timeout is logged, and keeps its result', async () => {
  const logged = deferred<string>();
  const pool = (await servedPool({ get: () => 'served' })).newClient({
    timeoutMs: 1,
    log: (_, event) => logged.resolve(event),
    around: () => logged.promise,
  });
  expect(await pool.get()).toBe('client hook is waiting');
  await pool.close();
});
