// What pages and relays make of the other side's format, and of stored entries.
import { until } from '@rserpool/testkit/until';
import { expect, test, vi } from 'vitest';
import { eventType, overloadedType, requestType } from '../../src/browser/protocol.ts';
import { appOf, failureOf, itemsOf, url } from '../web-app.ts';
import type { Send } from '../web-app.ts';

const overloadedLine = `${JSON.stringify({ full: true, error: { code: 'overloaded', message: 'full' } })}\n`;
const overloaded = (): Response =>
  new Response(overloadedLine, { headers: { 'content-type': overloadedType } });

test('a request without a run is not made', async () => {
  const pay = vi.fn();
  const { send } = appOf(1, { methods: ['pay'] }, { pay });
  const body = JSON.stringify({ id: 'a', tries: 0, input: 'null' });
  const response = await send(`${url}/pay`, {
    method: 'POST',
    headers: { 'content-type': requestType },
    body,
  });
  expect(response.status).toBe(400);
  expect(await response.json()).toMatchObject({ error: { code: 'bad-request' } });
  expect(pay).not.toHaveBeenCalled();
});

test.each([
  ['lookup', (request: object) => !('id' in request)],
  ['request with a journal', (request: object) => 'journal' in request],
])('a call with steps continues after a full relay has answered a %s', async (_, isChosen) => {
  const { open, send, world } = appOf(Infinity);
  let fullAnswers = 0;
  const fetch: Send = (to, init) =>
    isChosen(JSON.parse(init.body as string) as object) && fullAnswers++ === 0
      ? Promise.resolve(overloaded())
      : send(to, init);
  const price = await open({ fetch }).session().checkOut('good');
  expect(fullAnswers).toBeGreaterThan(0);
  expect(world.effects).toEqual([price]);
});

test.each([false, undefined])(
  "every position has 'hasCheckpoint' for relays of 1.0.0, also after a request in which that is %s",
  async (hasCheckpoint) => {
    const { open, send } = appOf(Infinity);
    const positions: object[] = [];
    const fetch: Send = (to, init) => {
      const request = JSON.parse(init.body as string) as { position?: string };
      if (request.position === undefined) return send(to, init);
      positions.push(JSON.parse(request.position) as object);
      const position = JSON.stringify({ ...positions.at(-1), hasCheckpoint });
      return send(to, { ...init, body: JSON.stringify({ ...request, position }) });
    };
    await itemsOf(open({ fetch }).session().ask(2));
    expect(positions.length).toBeGreaterThan(1);
    for (const position of positions) expect(position).toHaveProperty('hasCheckpoint', false);
  },
);

test('a stored entry with a checkpoint opens with its state, and loses those lines at the next change', async () => {
  const { open, storage } = appOf(1);
  await open().session({ storage }).add('tea');
  const position = JSON.stringify({ attempts: 1, items: 0, hasCheckpoint: true });
  storage.set(url, [storage.get(url), 'add "cup"', position].join('\n'));
  expect(await open().session({ storage }).add('cup')).toBe(2);
  expect(storage.get(url)).not.toContain('\n');
});

test('a change before the end of a call is stored with its position, and a page that repeats the call continues there', async () => {
  const { open, storage, send } = appOf(1);
  await open().session({ storage }).add('tea');
  const position = JSON.stringify({ attempts: 1, items: 0, hasCheckpoint: false, key: 'first' });
  const event = `data: ${JSON.stringify({ token: storage.get(url), changed: true, position })}\n\n`;
  const body = new ReadableStream({ start: (stream) => stream.enqueue(Buffer.from(event)) });
  const page = open({
    fetch: () => Promise.resolve(new Response(body, { headers: { 'content-type': eventType } })),
  });
  const interrupted = failureOf(page.session({ storage }).add('cup'));
  await until(() => storage.get(url)?.includes('first') === true);
  const reloaded = new Map(storage);
  await page.close();
  await interrupted;
  for (const [name, text] of reloaded) storage.set(name, text);

  const fetch = vi.fn(send);
  await Promise.allSettled([open({ fetch }).session({ storage }).add('cup')]);
  expect(JSON.parse(fetch.mock.calls[0]?.[1].body as string)).toMatchObject({ position });
});
