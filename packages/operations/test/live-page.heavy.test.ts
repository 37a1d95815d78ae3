import { request, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { until } from '@rserpool/testkit/until';
import type { Deed } from '@rserpool/live-page/view';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { type LivePage, serveLivePage } from '../src/live-page.ts';

let page: LivePage;
let origin: string;
let token: string;
let title: string;
let views: number;
const deeds: Deed[] = [];

async function serve(source: 'processes' | 'network'): Promise<void> {
  [title, views] = ['old', 0];
  page = await serveLivePage({
    at: { host: '127.0.0.1', port: 0 },
    option: 'test',
    source,
    intervalMs: 5,
    view: () => ({
      nowMs: ++views,
      components: [],
      notes: [],
      totals: [
        { of: 'seed', text: title },
        { of: 'fidelity', text: 'x'.repeat(1_000_000) },
      ],
    }),
    ...(source === 'processes' && {
      act: (deed) => {
        deeds.push(deed);
        return deed.who === 'A' ? undefined : `There is no ${deed.who}.`;
      },
    }),
  });
  const url = new URL(page.url);
  [origin, token] = [url.origin, url.searchParams.get('token') ?? ''];
}

beforeEach(() => serve('processes'));
afterEach(() => page.close());

interface Question {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

/** Unlike fetch, this can lie about `Host` and `Origin`. */
function ask(path: string, { method = 'GET', headers = {}, body }: Question = {}): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    request(`${origin}${path}`, { method, headers }, resolve).on('error', reject).end(body);
  });
}

test('the page says where its view comes from, and may load nothing else', async () => {
  const response = await ask(`/?token=${token}`);
  expect(response.statusCode).toBe(200);
  expect(await text(response)).toContain('<html lang="en" data-source="processes">');
  expect(response.headers['content-security-policy']).toMatch(
    /^default-src 'none'; script-src 'sha256-[^']+'; style-src 'sha256-[^']+'; connect-src 'self'; /,
  );
});

test.each([
  ['no token', '/', {}, 403],
  ['a false token', '/events?token=AAAAAAAAAAAAAAAAAAAAAA', {}, 403],
  ['a false token for the views of the page', '/views?token=AAAAAAAAAAAAAAAAAAAAAA', {}, 403],
  ['the host of somebody else (DNS rebinding)', '/?token=', { host: 'evil.example' }, 421],
  ['another web page', '/events?token=', { origin: 'http://evil.example' }, 403],
  ['a page on another port', '/events?token=', { origin: 'http://127.0.0.1:1' }, 403],
  ['an unknown path', '/../etc/passwd?token=', {}, 404],
])('%s: no view', async (_name, path, headers, status) => {
  const response = await ask(path.replace(/=$/, `=${token}`), { headers });
  expect(response.statusCode).toBe(status);
  expect(await text(response)).not.toContain(token);
  expect(views).toBe(0);
});

const json = { 'content-type': 'application/json' };
const kill = '{"verb":"kill","who":"A"}';
test.each([
  ['a deed', {}, kill, 204, ''],
  ['an impossible deed', {}, '{"verb":"kill","who":"Z"}', 409, 'There is no Z.'],
  ['an unknown verb', {}, '{"verb":"rm","who":"A"}', 400, 'Expected something like'],
  ['no JSON', {}, 'verb=kill', 400, 'Expected something like'],
  ['a long text', {}, `{"verb":"kill","who":"${'A'.repeat(10_000)}"}`, 400, 'Expected something like'],
  ['a form of another page', { 'content-type': 'text/plain' }, kill, 415, 'The content type'],
  ['another page', { origin: 'null' }, kill, 403, 'Another web page'],
])('%s', async (_name, headers, body, status, answer) => {
  deeds.length = 0;
  const method = 'POST';
  const response = await ask(`/act?token=${token}`, { method, headers: { ...json, ...headers }, body });
  expect(response.statusCode).toBe(status);
  expect(await text(response)).toMatch(new RegExp(answer === '' ? '^$' : `^${answer}`));
  expect(deeds).toHaveLength(status === 204 || status === 409 ? 1 : 0);
});

test('a network can only be watched, also through a proxy', async () => {
  await page.close();
  await serve('network');
  const proxy = { host: 'pools.example', origin: 'https://pools.example' };
  expect((await ask(`/?token=${token}`, { headers: proxy })).statusCode).toBe(200);
  expect((await ask('/', { headers: proxy })).statusCode).toBe(403);
  const response = await ask(`/act?token=${token}`, { method: 'POST', headers: json, body: '{}' });
  expect(response.statusCode).toBe(404);
});

test.each([
  ['/views', '"totals":[{"of":"seed","text":"old"},'],
  ['/events', '"totals":[["seed","old"],'],
])('%s has its own form of the view, and its reader counts as a viewer', async (path, totals) => {
  const response = await ask(`${path}?token=${token}`);
  expect(page.viewerCount).toBe(1);
  let received = '';
  for await (const part of response) {
    received += String(part);
    if (received.includes('xxx')) break;
  }
  expect(received).toContain(totals);
});

test('each view is made knowing the previous one of the same browser', async () => {
  await page.close();
  page = await serveLivePage({
    at: { host: '127.0.0.1', port: 0 },
    option: 'test',
    source: 'network',
    intervalMs: 5,
    view: (previous) => ({ nowMs: (previous?.nowMs ?? 0) + 1, components: [], notes: [], totals: [] }),
  });
  const url = new URL(page.url);
  origin = url.origin;
  const early = await ask(`/events${url.search}`);
  for (const response of [await ask(`/events${url.search}`), early]) {
    let received = '';
    for await (const part of response) {
      received += String(part);
      if (received.includes('"nowMs":4')) break;
    }
    expect(received.match(/\d+/g)?.slice(0, 4)).toEqual(['1', '2', '3', '4']);
  }
});

test('a browser gets the last view when the page is closed', async () => {
  const received = text(await ask(`/views?token=${token}`));
  title = 'last';
  await page.close();
  expect((await received).split('data: ').at(-1)).toContain('"last"');
});

test('a browser that does not read gets the latest view later, and not all that it has missed', async () => {
  const response = await ask(`/events?token=${token}`);
  expect(page.viewerCount).toBe(1);
  let seen = 0;
  // Its buffers are full when no more views are made.
  await until(() => expect(seen === (seen = views)).toBe(true));
  title = 'new';
  let received = '';
  for await (const part of response) {
    received += String(part);
    if (received.includes('"new"')) break;
  }
  expect(received.match(/^data: /gm)?.length).toBeLessThanOrEqual(seen + 1);
  await until(() => expect(page.viewerCount).toBe(0));
});
