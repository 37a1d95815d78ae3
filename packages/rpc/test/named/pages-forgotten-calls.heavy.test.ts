// A session remembers its last 64 calls. A page's request that is older must not count again, and one that only looks older must work.
import { deferred } from '@rserpool/pool/internal';
import { until } from '@rserpool/testkit/until';
import { type Call, CallError } from 'rserpool/rpc/handler';
import { expect, onTestFinished, test, vi } from 'vitest';
import { verdictOf } from '../steps/stop-support.ts';
import { itemsOf } from '../web-app.ts';
import { chatSite } from './chat-site.ts';

type Site = ReturnType<typeof chatSite>;

const reset = (): Promise<never> => Promise.reject(new TypeError('connection reset'));

async function addMany({ open }: Site, count = 70): Promise<void> {
  const other = open();
  for (let turn = 0; turn < count; turn++) await other.add('other');
}

async function countOf({ open }: Site, text: string): Promise<number> {
  return (await open().read()).filter((turn) => turn === text).length;
}

function passTime(ms: number): void {
  vi.setSystemTime(Date.now() + ms);
  onTestFinished(() => void vi.useRealTimers());
}

test.each(['add', 'pay'] as const)(
  'a request of %s that arrives after its retry counts once',
  async (method) => {
    const site = chatSite();
    const late = deferred<() => Promise<Response>>();
    site.network.intercept = (deliver) => {
      late.resolve(deliver);
      return reset();
    };
    await site.open()[method]('one');
    await addMany(site);
    await (await (await late.promise)()).text();
    expect([await countOf(site, 'one'), site.steps().length]).toEqual([1, method === 'pay' ? 3 : 0]);
  },
);

test('a request that is still running after its retry counts once', async () => {
  const site = chatSite();
  const held = site.hold('add');
  const first = deferred<string>();
  site.network.intercept = async (deliver) => {
    void deliver().then(async (response) => first.resolve(await response.text()));
    await held.started;
    return reset();
  };
  await site.open().addSlowly('one');
  await addMany(site);
  held.end();
  await first.promise;
  expect(await countOf(site, 'one')).toBe(1);
});

test('a retry that is delayed until its call is forgotten counts once', async () => {
  const site = chatSite();
  site.network.intercept = async (deliverFirst) => {
    await (await deliverFirst()).text();
    site.network.intercept = async (deliverRetry) => {
      await addMany(site);
      passTime(60_000);
      return deliverRetry();
    };
    return reset();
  };
  const end = await site.open().add('one').catch(verdictOf);
  expect([end, await countOf(site, 'one')]).toEqual(['perhaps-done', 1]);
});

test('a new page on a long session takes one more request, once, which no hook sees', async () => {
  const seen: string[] = [];
  const site = chatSite(4, { around: (call: Call, next) => (seen.push(call.method), next()) });
  await addMany(site);
  passTime(60_000);
  seen.length = site.traffic.requests.length = 0;
  const chat = site.open();
  expect([await chat.pay('one'), site.steps().length, seen]).toEqual([71, 3, ['pay']]);
  for (let turn = 0; turn < 70; turn++) await chat.add('own');
  expect([site.traffic.requests.length, seen.length]).toEqual([72, 71]);
});

test('a page whose device has slept asks for the time again, and no hook sees that', async () => {
  const seen: string[] = [];
  const site = chatSite(4, { around: (call: Call, next) => (seen.push(call.method), next()) });
  const chat = site.open();
  await chat.read();
  await addMany(site);
  passTime(60_000);
  seen.length = 0;
  expect([await chat.add('one'), seen]).toEqual([71, ['add']]);
});

test('a request that a draining instance has refused cannot have been forgotten', async () => {
  const site = chatSite(2);
  const chat = site.open();
  await chat.read();
  await site.drain(1, 0);
  site.network.intercept = async (deliver) => {
    const refusal = await deliver();
    await addMany(site);
    return refusal;
  };
  expect(await chat.add('one')).toBe(71);
});

test('a page that is too slow for a busy session learns that its call has not run', async () => {
  const site = chatSite();
  const overtake = async (deliver: () => Promise<Response>): Promise<Response> => {
    await addMany(site, 65);
    site.network.intercept = overtake;
    return deliver();
  };
  site.network.intercept = overtake;
  const error = (await site
    .open()
    .add('one')
    .catch((thrown: unknown) => thrown)) as CallError;
  site.network.intercept = undefined;
  expect([error.code, await error.done, await countOf(site, 'one')]).toEqual(['overloaded', false, 0]);
});

test('a new page on a long session gets a stream whole', async () => {
  const site = chatSite();
  await addMany(site);
  const items = await itemsOf(site.open().ask(5));
  expect((await site.open().read()).slice(70)).toEqual(items);
});

test('a new page on a long session may lose its first request', async () => {
  const site = chatSite();
  await addMany(site);
  passTime(60_000);
  site.network.intercept = reset;
  expect(await site.open().add('one')).toBe(71);
});

test('a slow call that has lost to more calls than the session remembers goes next', async () => {
  const site = chatSite();
  const firstRun = site.hold('add');
  const added = site.open().addSlowly('one');
  await firstRun.started;
  await addMany(site);
  const secondRun = site.hold('add');
  firstRun.end();
  await secondRun.started;
  const later = site.open().add('later');
  await until(() => site.traffic.received.includes('another call'));
  secondRun.end();
  expect([await added, await later]).toEqual([71, 72]);
});

test.each([0, 75])(
  "a page's count of a removed entry proves nothing after %i changes of the next one",
  async (changes) => {
    const site = chatSite();
    const chat = site.open();
    await addMany(site, 20);
    await chat.read();
    site.network.intercept = async (deliver) => {
      await (await deliver()).text();
      site.store.entries.clear();
      await addMany(site, changes);
      return reset();
    };
    const end = await chat.pay('one').catch(verdictOf);
    expect([end, await countOf(site, 'one'), site.steps().length]).toEqual(['perhaps-done', 0, 3]);
  },
);

test('a page that has known a removed entry pays once in the next one', async () => {
  const site = chatSite();
  const chat = site.open();
  await addMany(site, 20);
  await chat.read();
  site.store.entries.clear();
  site.network.intercept = async function loseAnswer(deliver) {
    const response = await deliver();
    await response.clone().text();
    if (site.steps().length === 0) {
      site.network.intercept = loseAnswer;
      return response;
    }
    await addMany(site, 75);
    return reset();
  };
  const end = await chat.pay('one').catch(verdictOf);
  expect([end, await countOf(site, 'one'), site.steps().length]).toEqual(['perhaps-done', 1, 3]);
});

test('a page goes on after its entry was removed, and no hook sees that', async () => {
  const seen: string[] = [];
  const site = chatSite(4, { around: (call: Call, next) => (seen.push(call.method), next()) });
  const chat = site.open();
  await chat.add('old');
  site.store.entries.clear();
  expect([await chat.add('new'), seen]).toEqual([1, ['add', 'add']]);
});

test('a stranger does not learn how many calls a session has had', async () => {
  const site = chatSite();
  await addMany(site);
  site.traffic.received = '';
  expect(await site.open('eve').add('one').catch(verdictOf)).toBe('wrong-owner');
  expect(site.traffic.received).not.toMatch(/endedCalls|\b70\b/);
});

test('a new page on a busy session passes a hook that replaces every error', async () => {
  const hide = (_: Call, next: () => Promise<unknown>): Promise<unknown> =>
    next().catch(() => Promise.reject(new CallError('internal', 'Something has gone wrong.')));
  const site = chatSite(2, { around: hide });
  await addMany(site);
  expect(await site.open().add('one')).toBe(71);
});
