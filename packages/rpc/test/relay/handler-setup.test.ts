import { once } from 'node:events';
import { createServer } from 'node:http';
import type { RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { connect } from 'rserpool/rpc/browser';
import { handler, nodeListener } from 'rserpool/rpc/handler';
import type { RouteHandler } from 'rserpool/rpc/handler';
import { expect, onTestFinished, test, vi } from 'vitest';

const service = { hello: () => 'hello' };
const options = { pool: 'greeters', methods: ['hello'] } as const;
const key = '7'.repeat(64);

function afterReading(listener: RequestListener): RequestListener {
  return (request, response) => void request.resume().on('end', () => listener(request, response));
}

test.each<[string, (route: RouteHandler) => unknown, string]>([
  ['without nodeListener', (route) => route, 'mount nodeListener(route)'],
  ['behind a body parser', (route) => afterReading(nodeListener(route)), 'already read'],
  [
    'wrapped, behind a body parser',
    (route) => afterReading(nodeListener((request) => route(request))),
    'already read',
  ],
  [
    'behind a function that drains the body',
    (route) =>
      nodeListener(async (request) => {
        await request.body?.pipeTo(new WritableStream());
        return route(request);
      }),
    'already read',
  ],
])('a route %s logs the remedy, and the call fails after one request', async (_, mount, advice) => {
  const errors: unknown[] = [];
  const route = handler(service, {
    ...options,
    key,
    log(level, _event, fields) {
      if (level === 'error') errors.push(fields?.['text']);
    },
  });
  const server = createServer(mount(route) as RequestListener).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const client = connect<typeof route>(url, { timeoutMs: 600_000, silenceTimeoutMs: 600_000 });
  await expect(client.hello()).rejects.toMatchObject({ code: 'internal' });
  expect(errors).toEqual([expect.stringContaining(advice)]);
});

test('an empty RSERPOOL_KEY says how to make a key, unless the handler does not read it', () => {
  vi.stubEnv('RSERPOOL_KEY', '');
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(() => handler(service, options)).toThrow("it is empty. Make a key with 'openssl rand -hex 32'");
  expect(() => handler(service, { ...options, key })).not.toThrow();
  expect(() => handler(service, { ...options, environment: false })).not.toThrow();
});
