import { clearSession } from 'rserpool/rpc/browser';
import { expect, test } from 'vitest';
import { deferred } from '../../../pool/src/waiting.ts';
import { appOf, failureOf, itemsOf, Store, type Send } from '../web-app.ts';

/** One tab's `localStorage`. Tabs share the data, but not the object. */
function localStorageOf(data: Store) {
  return {
    [Symbol.toStringTag]: 'Storage',
    get length() {
      return data.size;
    },
    key: (index: number) => [...data.keys()][index] ?? null,
    getItem: (name: string) => data.getItem(name),
    setItem: (name: string, text: string) => data.setItem(name, text),
    removeItem: (name: string) => data.removeItem(name),
  };
}

function browser() {
  const { open, send, world } = appOf();
  const [data, sent, released] = [new Store(), deferred(), deferred()];
  const tab = (fetch = send) => open({ fetch }).session({ storage: localStorageOf(data) });
  const delayed: Send = async (...request) => {
    sent.resolve();
    await released.promise;
    return send(...request);
  };
  return { world, data, tab, slowTab: tab(delayed), sent, released };
}

test.each([
  ['clearSession', 'before'],
  ['clearSession', 'after'],
  ['storage.clear', 'before'],
  ['storage.clear', 'after'],
])("%s in another tab ends first calls that are answered %s the next user's", async (logout, order) => {
  const { world, data, tab, slowTab, sent, released } = browser();
  const failures = Promise.all([failureOf(slowTab.checkOut('good')), failureOf(slowTab.add('tea'))]);
  await sent.promise;
  if (logout === 'clearSession') clearSession(tab());
  else data.clear();
  expect(data.size).toBe(0);
  if (order === 'after') await tab().view();
  released.resolve();
  expect(await failures).toMatchObject([{ code: 'closed' }, { code: 'closed' }]);
  expect([await tab().add('mug'), world.effects]).toEqual([1, []]);
});

test('first calls in two tabs share a session', async () => {
  const { tab, slowTab, sent, released } = browser();
  const slow = slowTab.add('tea');
  await sent.promise;
  expect(await tab().add('mug')).toBe(1);
  released.resolve();
  expect(await slow).toBe(2);
});

test('failing first calls write only once, so tabs that react to storage events do not loop', async () => {
  const { data, tab } = browser();
  data.room = 1;
  for (const session of [tab(), tab(), tab()]) {
    const failure = await failureOf(session.add('tea', { signal: AbortSignal.abort() }));
    expect([failure, data.size]).toMatchObject([{ code: 'aborted' }, 1]);
  }
});

test("a logged-out stream does not report the next user's call as its own unfinished one", async () => {
  const { world, data, tab } = browser();
  const stream = tab().ask(5);
  await stream[Symbol.asyncIterator]().next();
  data.clear();
  world.isDown = true;
  expect(await failureOf(itemsOf(tab().ask(5)))).toMatchObject({ unfinished: true });
  expect(await failureOf(itemsOf(stream))).toEqual({ code: 'closed' });
});

test('a storage that cannot be read fails the first call, not the opening of the session', async () => {
  const { open, storage } = appOf();
  const getItem = (): never => {
    throw new Error('access denied');
  };
  const app = open().session({ storage: { ...localStorageOf(storage), getItem } });
  await expect(app.add('tea')).rejects.toThrow('access denied');
});

test('a call changes only one entry, so calls from storage listeners do not multiply', async () => {
  const { open, storage } = appOf();
  const app = open().session({ storage: localStorageOf(storage), name: 'cart' });
  await app.add('tea');
  const before = new Map(storage);
  await app.add('mug');
  expect([...storage.keys()].filter((name) => storage.get(name) !== before.get(name))).toEqual(['cart']);
});
