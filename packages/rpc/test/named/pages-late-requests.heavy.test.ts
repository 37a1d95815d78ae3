// A retry may be answered without a change. The request before it must not take effect afterwards.
import { deferred } from '@rserpool/pool/internal';
import { until } from '@rserpool/testkit/until';
import { unfinished } from 'rserpool/rpc/browser';
import { expect, test } from 'vitest';
import { readAll, verdictOf } from '../steps/stop-support.ts';
import { itemsOf } from '../web-app.ts';
import { chatSite } from './chat-site.ts';

type Site = ReturnType<typeof chatSite>;

const reset = (): Promise<never> => Promise.reject(new TypeError('connection reset'));

/** The next request fails for its page. @returns a function that delivers it all the same */
function delayNextRequest({ network }: Site): () => Promise<string> {
  const late = deferred<() => Promise<Response>>();
  network.intercept = (deliver) => {
    late.resolve(deliver);
    return reset();
  };
  return async () => (await (await late.promise)()).text();
}

test('a call that has failed in its retry stays without effect', async () => {
  const site = chatSite();
  const chat = site.open();
  const arrive = delayNextRequest(site);
  expect(await chat.take().catch(verdictOf)).toBe('empty');
  await chat.add('one');
  await arrive();
  expect(await chat.read()).toEqual(['one']);
});

test('a call whose retry had nothing to do leaves later changes alone', async () => {
  const site = chatSite();
  const chat = site.open();
  const arrive = delayNextRequest(site);
  await chat.clear();
  await chat.add('one');
  await arrive();
  expect(await chat.read()).toEqual(['one']);
});

test('a request that is still running after such a retry does not count', async () => {
  const site = chatSite();
  const [chat, other] = [site.open(), site.open()];
  await chat.add('one');
  const held = site.hold('take');
  const first = deferred<string>();
  site.network.intercept = async (deliver) => {
    void deliver().then(async (response) => first.resolve(await response.text()));
    await held.started;
    await other.clear();
    return reset();
  };
  expect(await chat.take().catch(verdictOf)).toBe('empty');
  await chat.add('two');
  held.end();
  await first.promise;
  expect(await chat.read()).toEqual(['two']);
});

test('a retry gets the answer of a request that has committed while it ran', async () => {
  const site = chatSite();
  const held = site.hold('take');
  const arrive = delayNextRequest(site);
  const taken = site.open().take();
  await held.started;
  await site.open().add('one');
  await arrive();
  held.end();
  expect(await taken).toBe('one');
});

test('a call that an unfinished one has blocked in its retry stays without effect', async () => {
  const site = chatSite();
  const chat = site.open();
  const held = site.hold('refund');
  const stream = chat.ask(1)[Symbol.asyncIterator]();
  await stream.next();
  const last = stream.next();
  await held.started;
  const arrive = delayNextRequest(site);
  expect(await chat.add('one').catch(verdictOf)).toBe('unfinished');
  held.end();
  await last;
  await stream.next();
  await arrive();
  expect(await chat.read()).not.toContain('one');
});

test('a large read may lose any number of answers', async () => {
  const site = chatSite();
  const chat = site.open();
  const large = 'x'.repeat(50_000);
  await chat.add(large);
  let losses = 0;
  site.network.intercept = async function lose(deliver) {
    await (await deliver()).text();
    if (++losses < 3) site.network.intercept = lose;
    return reset();
  };
  expect(await chat.read()).toEqual([large]);
});

test("only a read's retry writes, and only for the session's owner", async () => {
  const site = chatSite();
  await site.open().add('one');
  const writesOf = async (user: string): Promise<number> =>
    (await site.store.costOf(() => site.open(user).read().catch(verdictOf)))[1];
  const first = await writesOf('ann');
  site.network.intercept = reset;
  const retried = await writesOf('ann');
  site.network.intercept = reset;
  expect([first, retried, await writesOf('eve')]).toEqual([0, 1, 0]);
});

test('a retried subscription outlasts more changes than the session remembers', async () => {
  const site = chatSite();
  const held = site.hold('watch');
  site.network.intercept = reset;
  const items = itemsOf(site.open().watch());
  await held.started;
  const other = site.open();
  for (let turn = 0; turn < 70; turn++) await other.add('other');
  held.end();
  expect(await items).toEqual(['watching', 'over']);
});

test('break stops a stream with steps that the page knows only from its retry', async () => {
  const site = chatSite();
  const chat = site.open();
  site.network.intercept = async (deliver) => {
    const response = await deliver();
    for await (const chunk of response.body ?? []) if (Buffer.from(chunk).includes('"item"')) break;
    return reset();
  };
  const items = await itemsOf(chat.ask(3), 1);
  expect([await unfinished(chat), await chat.read(), site.steps()]).toEqual([undefined, items, []]);
});

test('a late request does not finish a call that its retry has left unfinished', async () => {
  const site = chatSite();
  const chat = site.open();
  const arrive = delayNextRequest(site);
  site.failOnce('charge');
  expect(await chat.pay('one').catch(verdictOf)).toBe('unfinished, unfinished');
  await arrive();
  expect([await chat.read(), site.steps()]).toEqual([[], ['quote', 'charge']]);
});

test('a late request does not resume a stopped stream after its retry was refused', async () => {
  const site = chatSite();
  const held = site.hold('refund');
  const stop = new AbortController();
  const read = readAll(site.open().ask(0, { signal: stop.signal }));
  await held.started;
  stop.abort();
  await until(() => site.store.written.some((value) => value.includes('"isStopped":true')));
  held.end();
  await read;
  const chat = site.open();
  const open = await unfinished(chat);
  const arrive = delayNextRequest(site);
  expect(open && (await readAll(open.resume()))).toEqual(['unfinished, unfinished']);
  await arrive();
  expect([await chat.read(), site.steps()]).toEqual([[], ['refund']]);
  expect(open && (await readAll(open.resume()))).toEqual([expect.stringMatching(/^refund: /)]);
});
