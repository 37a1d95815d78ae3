import { once } from 'node:events';
import { createServer, request as httpRequest } from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { until } from '@rserpool/testkit/until';
import { connect } from 'rserpool/rpc/browser';
import { nodeListener } from 'rserpool/rpc/handler';
import { expect, onTestFinished, test, vi } from 'vitest';
import * as logModule from '../../../pool/src/log.ts';

type Handle = (request: Request) => unknown;

async function listen(handle: Handle) {
  const logged: string[] = [];
  // Not the console, which would drop entries beyond its rate limit.
  const spy = vi.spyOn(logModule, 'consoleLog').mockImplementation((_level, event, fields = {}) => {
    logged.push(logModule.logLine(event, fields));
  });
  const server = createServer(nodeListener(handle as () => Promise<Response>)).listen(0, '127.0.0.1');
  onTestFinished(() => {
    spy.mockRestore();
    server.close().closeAllConnections();
  });
  await once(server, 'listening');
  return { server, logged, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/api` };
}

function fail(): never {
  throw new Error('login bug');
}

async function consumedResponse(): Promise<Response> {
  const response = new Response('text');
  await response.text();
  return response;
}

test.each<[string, Handle, string]>([
  ['throws', fail, 'login bug'],
  ['rejects', () => Promise.resolve().then(fail), 'login bug'],
  ['aborts a request of its own', () => AbortSignal.abort().throwIfAborted(), 'AbortError'],
  ['returns nothing', () => undefined, 'must return a Response, got nothing'],
  ['returns a plain object', () => ({ status: 401 }), 'must return a Response, got an object'],
  ['returns an imitation', () => ({ status: 401, headers: {} }), 'must return a Response, got an object'],
  ['returns a consumed response', consumedResponse, 'already been read'],
  ['returns a network error', () => Response.error(), 'Invalid status code'],
  [
    'returns an invalid header',
    () => new Response('a', { headers: { 'content-length': '1', x: '\x01' } }),
    'Invalid character',
  ],
])('a function that %s is logged, and the client gets status 500', async (_, handle, text) => {
  const { url, logged } = await listen(handle);
  const response = await fetch(url, { method: 'POST', body: 'input' });
  expect(response.status).toBe(500);
  expect(await response.json()).toEqual({
    error: { code: 'internal', message: "the request has failed: the server's log says why" },
  });
  expect(logged).toEqual([expect.stringContaining(text)]);
});

test('the browser client fails after one request', async () => {
  const { url, logged } = await listen(fail);
  await expect(connect<{ hello(): string }>(url).hello()).rejects.toMatchObject({ code: 'internal' });
  expect(logged).toEqual([expect.stringMatching(/^listener threw: Error: login bug\n +at /)]);
});

test('a body that fails midway is logged, and the client sees the truncation', async () => {
  const { readable, writable } = new TransformStream();
  const { url, logged } = await listen(() => new Response(readable));
  const response = await fetch(url);
  await writable.abort(Object.assign(new Error('upstream lost'), { code: 'ECONNRESET' }));
  await expect(response.text()).rejects.toThrow('terminated');
  await until(() => expect(logged).toEqual([expect.stringContaining('upstream lost')]));
});

test.each<[string, Handle, number]>([
  ['during the upload', (request) => request.text(), 0],
  ['before the response', ({ signal }) => once(signal, 'abort').then(() => new Response('late')), 0],
  ['while the function waits', ({ signal }) => once(new EventTarget(), 'never', { signal }), 0],
  ['during the response', () => new Response(new ReadableStream()), 0],
  ['before an unrelated bug', ({ signal }) => once(signal, 'abort').then(fail), 1],
])('a disconnect %s is not itself logged', async (_, handle, entries) => {
  const spy = vi.fn(handle); // retains the Request, whose signal stops working once it is collected
  const { server, url, logged } = await listen(spy);
  const client = httpRequest(url, { method: 'POST' }).on('error', () => undefined);
  client.write('part');
  const [, outgoing] = (await once(server, 'request')) as [IncomingMessage, ServerResponse];
  client.destroy();
  await once(outgoing, 'close');
  await Promise.allSettled([spy.mock.results[0]?.value]);
  await setImmediate();
  expect(logged).toHaveLength(entries);
});

test('a request that Request cannot express gets status 400, and is not logged', async () => {
  const { url, logged } = await listen(fail);
  const [response] = (await once(httpRequest(url, { method: 'TRACE' }).end(), 'response')) as [
    IncomingMessage,
  ];
  expect(response.resume().statusCode).toBe(400);
  expect(logged).toEqual([]);
});
