import { test } from 'vitest';
import { silent } from '../../src/index.ts';
import { testPool } from '../sctp-test-pool.ts';
import { compareWithLocalObject, hooks } from './like-local.ts';

test('generated programs see no difference between a pool and a local object', async () => {
  // This `testPool` always moves its sessions.
  await compareWithLocalObject(hooks, (Class, { around, client }) =>
    testPool(Class, { methods: ['call', 'stream', 'watch'], around, client, log: silent }),
  );
});
