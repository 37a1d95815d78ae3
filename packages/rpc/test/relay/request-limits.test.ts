import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { requestType } from '../../src/browser/protocol.ts';
import { handler } from '../../src/handler.ts';

const route = handler(
  { count: (input: unknown[] | string) => input.length },
  { pool: 'counters', methods: ['count'], key: '7'.repeat(64) },
);
const nested = (depth: number): string => '['.repeat(depth) + ']'.repeat(depth);
const bodyWith = (members: object): string =>
  JSON.stringify({ id: 'a', run: 'b', tries: 0, input: '[]', ...members });

function post(body: string | AsyncIterable<Uint8Array>): Promise<Response> {
  const headers = { 'content-type': requestType };
  return route(new Request('http://localhost/count', { method: 'POST', headers, body, duplex: 'half' }));
}

test.each([
  ['a deep body', 400, nested(40_000), 'too many elements or levels'],
  ['a long position', 400, bodyWith({ position: nested(40_000) }), 'bad-request'],
  ['an unknown member', 200, bodyWith({ later: [{}] }), '"result":"0"'],
  ['the deepest input', 200, bodyWith({ input: nested(1_000) }), '"result":"1"'],
  ['a deeper input', 200, bodyWith({ input: nested(1_001) }), 'nested more than 1000 deep'],
  ['a wide input', 200, bodyWith({ input: `[${'{},'.repeat(350_000)}0]` }), 'got too many elements'],
  ['the longest string', 200, bodyWith({ input: `"${'['.repeat(1_044_478)}"` }), '"result":"1044478"'],
])('a handler answers %s with status %i', async (_, status, body, expected) => {
  const response = await post(body);
  expect(response.status).toBe(status);
  expect(await response.text()).toContain(expected);
});

test('a body may arrive byte by byte', async () => {
  const chunks = Array.from(Buffer.from(bodyWith({ input: '"€€€"' })), (byte) => Uint8Array.of(byte));
  expect(await (await post(Readable.from(chunks))).text()).toContain('"result":"3"');
});

test('a body that the application has already read gets a clear error', async () => {
  const headers = { 'content-type': requestType };
  const request = new Request('http://localhost/count', { method: 'POST', headers, body: bodyWith({}) });
  await request.text();
  expect(await (await route(request)).text()).toContain('read request.clone() instead');
});
