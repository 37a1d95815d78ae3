// No request, and no number of them, may end a process that has a small heap: 256 MB, unless a test says otherwise.
import { expect, test } from 'vitest';
import { expectSuccessOrOverload, list, startApp, times } from './small-heap.ts';

const nested = (depth: number, inner = ''): string => '['.repeat(depth) + inner + ']'.repeat(depth);
const segments = (count: number): string => `.${'A'.repeat(39)}`.repeat(count);
const twoByteText = (length: number): string => `€${'x'.repeat(length)}`;

/** A whole body, or members of a request, and a part of the response. */
const pageRequests: [name: string, make: () => string | object, expected: string][] = [
  ['deep body', () => nested(12e6), 'too many elements or levels'],
  ['wide body', () => list('{}', 8e6), 'too many elements or levels'],
  ['many keys', () => `{${times(2e6, (index) => `"k${index}":0`).join()}}`, 'too many elements or levels'],
  ['huge unknown key', () => ({ [twoByteText(28e6)]: 0 }), '"result":"1"'],
  ['huge idempotency key', () => ({ key: twoByteText(28e6) }), '"result":"1"'],
  ['deep input', () => ({ input: nested(12e6) }), 'nested more than 1000 deep'],
  ['wide input', () => ({ input: list('{}', 8e6) }), 'got too many elements'],
  ['two-byte input', () => ({ input: `"${twoByteText(28e6)}"` }), 'got too much text'],
  ['padded input', () => ({ input: `[0${' '.repeat(28e6)}]` }), '"result":"1"'],
  ['wide position', () => ({ position: list('{}', 8e6) }), 'bad-request'],
  ['token of dots', () => ({ token: `s2.AAAA${'.'.repeat(28e6)}` }), 'state-refused'],
  ['token of segments', () => ({ token: `s2.AAAA${segments(660_000)}`, key: '€' }), 'state-refused'],
  ['journal of segments', () => ({ journal: segments(700_000), key: '€' }), '"result":"1"'],
  ['many notes', () => ({ input: `0\t${list('[]', 8e6)}` }), 'got too many elements'],
  ['notes with long paths', () => ({ input: nested(990, list('-0', 99_000)) }), 'beyond what fits'],
  [
    'notes with a long key',
    () => ({ input: `{"${'k'.repeat(5e5)}":${list('-0', 900)}}` }),
    'beyond what fits',
  ],
  [
    'notes that add integer keys',
    () => ({
      input: `${list('{}', 30_000)}\t${JSON.stringify(times(30_000, (index) => ['keys', ['', index], ['1000']]))}`,
    }),
    '"result":"30000"',
  ],
  ['integer keys with notes', () => ({ input: list('{"1000":-0}', 28_000) }), '"result":"28000"'],
  ['integer keys to sort', () => ({ input: list('{"1000":0,"a":0}', 60_000) }), '"result":"60000"'],
  ['deepest legal input', () => ({ input: nested(1_000) }), '"result":"1"'],
  ['widest legal input', () => ({ input: list('{}', 348_159) }), '"result":"348159"'],
  ['densest legal input', () => ({ input: `[${list(nested(100), 5_190)},""]` }), '"result":"2"'],
  [
    'everything at once',
    () => ({ input: `[${list(nested(100), 5_190)},"€"]`, journal: segments(670_000) }),
    '"result":"2"',
  ],
];

test.each(['handler', 'gateway'] as const)('a %s answers extreme requests', async (relay) => {
  const { post, request } = await startApp();
  for (const [name, make, expected] of pageRequests) {
    const made = make();
    const response = await post[relay](typeof made === 'string' ? made : request(made)).catch(String);
    expect(response, name).toContain(expected);
  }
});

test.each([
  ['handler', 'long', { key: twoByteText(12e6) }],
  ['handler', 'wide', { input: `[${list('{}', 340_000)}]` }],
] as const)('concurrent requests succeed or get overloaded: %s, %s', async (relay, _, made) => {
  const { post, request } = await startApp();
  await expectSuccessOrOverload(() => post[relay](request(made)));
});

test('ordinary inputs run together beyond the estimated budget while the heap has room', async () => {
  const client = (await startApp()).newClient();
  const rows = times(8_000, (id) => ({ id, a: 1, b: 2, c: 3, d: 4 })); // estimated at 3.5 MB, of a budget of 56
  const lengths = await Promise.all(times(30, () => client.gather({ callers: 30, rows })));
  expect(lengths).toEqual(times(30, () => 8_000));
});

test('a server survives wide inputs and uploads of many clients', async () => {
  const { newClient } = await startApp();
  const wide = JSON.parse(list('{"34":0}', 50_000)) as unknown[]; // 18 MB of heap
  async function* parts(): AsyncGenerator<unknown[]> {
    for (let part = 0; part < 10; part++) yield await Promise.resolve(wide);
  }
  const calls = times(3, newClient).flatMap((client) => times(6, () => client.count(wide)));
  const uploads = times(3, async () => (await newClient().upload(parts())) / 10);
  for (const outcome of await Promise.allSettled([...calls, ...uploads]))
    expect(outcome).toMatchObject(
      'value' in outcome ? { value: 50_000 } : { reason: { code: 'overloaded' } },
    );
  expect(await newClient().upload(parts())).toBe(500_000);
});

test.each([
  ['handler', 64],
  ['handler', 128],
  ['gateway', 64],
  ['gateway', 128],
] as const)('a %s with %i MB rejects a body that its heap cannot hold', async (relay, heapMb) => {
  const { post, request } = await startApp(heapMb);
  for (const members of [{ key: twoByteText(28e6) }, { journal: segments(700_000) }])
    expect(await post[relay](request(members))).toContain("does not fit into the server's heap");
  expect(await post[relay](request({}))).toContain('"result":"1"');
});

test.each([64, 128])('a handler with %i MB survives a flood of large inputs', async (heapMb) => {
  const { post, request } = await startApp(heapMb);
  await expectSuccessOrOverload(() => post.handler(request({ input: `[${list('{}', 80_000)}]` })));
});

test('a handler survives a journal of many segments that its server asks for', async () => {
  const { post, request } = await startApp();
  expect(await post.stateless(request({ token: undefined, journal: segments(700_000) }))).toContain(
    'state-refused',
  );
});
