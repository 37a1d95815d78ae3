import { createHook } from 'node:async_hooks';
import { expect, onTestFinished, test } from 'vitest';
import { lookUpHost } from '../src/network/address.ts';

test('lookups of one name share a request while it is under way, and a later one asks again', async () => {
  let requests = 0;
  const hook = createHook({
    init: (_, type) => {
      if (type === 'GETADDRINFOREQWRAP') requests++;
    },
  }).enable();
  onTestFinished(() => void hook.disable());
  const lookups = [1, 2, 3].map(() => lookUpHost('localhost', 'registrar'));
  expect(requests).toBe(1);
  for (const addresses of await Promise.all(lookups)) expect(addresses).toContain('127.0.0.1');
  requests = 0;
  const later = lookUpHost('localhost', 'registrar');
  expect(requests).toBe(1);
  await later;
});
