import { test } from 'vitest';
import { silent } from '../../src/index.ts';
import { testPool } from '../../src/testing.ts';
import { compareWithLocalObject, type Hook, hooks } from '../calls/like-local.ts';

/** `rserpool/rpc` rejects a second `next` after a success. */
const repeats: Hook = async ({ method }, next) => (method === 'call' ? next().then(() => next()) : next());

test('generated programs see no difference between a pool and a local object', async () => {
  await compareWithLocalObject({ ...hooks, repeats }, (Class, { around, client, movesSessions }) =>
    testPool(Class, { moveAfterEachCall: movesSessions, around, client, log: silent }),
  );
});
