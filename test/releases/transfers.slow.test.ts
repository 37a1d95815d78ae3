// Downloads and uploads of large chunks fail over between this tree and the last release.
import { createHash, hash } from 'node:crypto';
import { Registrar, silent } from 'rserpool/rpc';
import type { Call, CallError, PoolServer } from 'rserpool/rpc';
import { describe, expect, onTestFinished, test } from 'vitest';
import { rpcLibraries } from './libraries.ts';
import type { RpcVersion } from './libraries.ts';

const libraryOf = (name: string) => rpcLibraries[name as RpcVersion];

/** More than the credit of a stream. */
const itemsPerServer = 70;
const never = new Promise<never>(() => undefined);
const chunkOf = (index: number): Buffer => Buffer.alloc(index % 5 === 0 ? 100 : 8_192 + index, `${index},`);
const digestOf = (bytes: Uint8Array): string => hash('sha256', bytes);
const digestsUpTo = (count: number) => Array.from({ length: count }, (_, index) => digestOf(chunkOf(index)));

/** Runs one server at a time: each `next` kills the last one. */
async function startPool<H extends object>(client: string, handlersOf: (turn: number) => H) {
  const common = { log: silent, transport: 'tcp' } as const;
  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', ...common });
  const network = { registrars: [registrar.asapAddress], ...common };
  const pool = libraryOf(client).connect<H>('files', { ...network, timeoutMs: 60_000 });
  const servers: PoolServer[] = [];
  onTestFinished(async () => {
    await pool.close();
    await servers.at(-1)?.abort();
    await registrar.stop();
  });
  async function next(name: string | undefined) {
    if (name === undefined) return;
    const handlers = handlersOf(servers.length);
    const settings = { ...network, key: '5e'.repeat(32), methods: Object.keys(handlers) };
    servers.push(await libraryOf(name).serve<object>('files', handlers, settings));
    await servers.at(-2)?.abort();
  }
  return { pool, next };
}

type Style = 'restarts' | 'reads call.received' | 'has steps';

/** Each server but the last hangs after its share, and is killed. The last one can get the end of the previous share wrong. */
async function download(
  client: string,
  route: string,
  styles: Style | Style[],
  fault?: 'other byte' | 'fewer items',
) {
  const servers = route.split(' > ');
  const starts: number[] = [];
  const steps: number[] = [];
  const handlersOf = (turn: number) => ({
    async *read(_: undefined, call: Call) {
      const style = Array.isArray(styles) ? styles[turn] : styles;
      const isLast = turn === servers.length - 1;
      const start = style === 'reads call.received' ? call.received : 0;
      starts.push(start);
      for (let index = start; index < (turn + 1) * itemsPerServer; index++) {
        const chunk = chunkOf(index);
        const faultHere = isLast && index === turn * itemsPerServer - 2 ? fault : undefined;
        if (faultHere === 'fewer items') return;
        if (faultHere === 'other byte') chunk[4_000] = 0;
        yield chunk;
        if (style === 'has steps' && index % 60 === 59)
          await call.step(`after ${index}`, () => steps.push(index));
      }
      if (!isLast) await never;
    },
  });
  const { pool, next } = await startPool(client, handlersOf);
  const digests: string[] = [];
  await next(servers[0]);
  try {
    for await (const chunk of pool.read(undefined, { key: 'download' })) {
      digests.push(digestOf(chunk));
      chunk.fill(0); // the reader owns it
      if (digests.length % itemsPerServer === 0) await next(servers[digests.length / itemsPerServer]);
    }
  } catch (error) {
    return { digests, code: (error as CallError).code };
  }
  return { digests, starts, steps };
}

describe.each([
  ['today', 'today > today > 1.0.0'],
  ['today', 'today > 1.0.0 > today'],
  ['today', '1.0.0 > today > 1.0.0'],
  ['today', 'today > today > today'],
  ['1.0.0', 'today > 1.0.0 > today'],
])('a client of %s, with the servers %s', (client, route) => {
  test.each([
    ['restarts', [0, 0, 0], []],
    ['reads call.received', [0, 70, 140], []],
    ['has steps', [0, 0, 0], [59, 119, 179]],
  ] as const)('gets each item once from a handler that %s', async (style, starts, steps) => {
    expect(await download(client, route, style)).toEqual({ digests: digestsUpTo(210), starts, steps });
  });

  test.each([
    ['restarts', 'other byte'],
    ['restarts', 'fewer items'],
    ['has steps', 'other byte'],
  ] as const)('notices a difference in a handler that %s: %s', async (style, fault) => {
    expect(await download(client, route, style, fault)).toEqual({
      digests: digestsUpTo(140),
      code: 'stream-diverged',
    });
  });

  test('uploads from a reused buffer to a handler that overwrites its parts', async () => {
    const servers = route.split(' > ');
    const { pool, next } = await startPool(client, () => ({
      async write(parts: AsyncIterable<Buffer>) {
        const sum = createHash('sha256');
        for await (const part of parts) {
          sum.update(part);
          part.fill(0);
        }
        return sum.digest('hex');
      },
    }));
    const expected = createHash('sha256');
    async function* parts() {
      const buffer = Buffer.alloc(20_000);
      for (let index = 1; index < 60; index++) {
        if (index % 20 === 0) await next(servers[index / 20]);
        expected.update(buffer.fill(index));
        yield buffer;
      }
    }
    await next(servers[0]);
    expect(await pool.write(parts())).toBe(expected.digest('hex'));
  });
});

describe.each(['today > 1.0.0 > today', 'today > 1.0.0 > 1.0.0'])('with the servers %s', (route) => {
  test.each<Style[]>([
    ['restarts', 'reads call.received', 'restarts'],
    ['reads call.received', 'reads call.received', 'restarts'],
  ])('items are compared if the handler %s, then %s, then %s', async (...styles) => {
    expect(await download('today', route, styles)).toMatchObject({ digests: digestsUpTo(210) });
    expect(await download('today', route, styles, 'other byte')).toEqual({
      digests: digestsUpTo(140),
      code: 'stream-diverged',
    });
  });
});

describe.each([1, 64, 65, 100])('after %i items, a handler at a server of 1.0.0', (count) => {
  type Read = (input: undefined, call: Call) => AsyncGenerator<Buffer>;
  const itemOf = (index: number) => Buffer.alloc(8_192, index);
  const allIndexes = Array.from({ length: count + 2 }, (_, index) => index);

  async function* items(start: number, end: number) {
    for (let index = start; index < end; index++) yield await Promise.resolve(itemOf(index));
  }

  async function failOver(firstStart: (call: Call) => number, second: Read): Promise<unknown[]> {
    const first: Read = async function* (_, call) {
      yield* items(firstStart(call), count);
      await never;
    };
    const { pool, next } = await startPool('today', (turn) => ({ read: turn === 0 ? first : second }));
    const indexes = [];
    await next('today');
    for await (const item of pool.read()) if (indexes.push(item[0]) === count) await next('1.0.0');
    return indexes;
  }

  test('does not run past a different item', async () => {
    const events: string[] = [];
    const reading = failOver(
      () => 0,
      async function* () {
        try {
          yield* items(1, count + 1);
          events.push('marked as delivered');
        } finally {
          events.push('ended');
        }
      },
    );
    await expect(reading).rejects.toMatchObject({ code: 'stream-diverged' });
    await expect.poll(() => events).toEqual(['ended']);
  });

  test('may restart although the last one read call.received', async () => {
    const indexes = await failOver(
      (call) => call.received,
      async function* () {
        yield* items(0, count + 2);
      },
    );
    expect(indexes).toEqual(allIndexes);
  });

  test('may read call.received although the last one did not', async () => {
    const indexes = await failOver(
      () => 0,
      async function* (_, call) {
        if (call.received === 0) yield itemOf(255);
        yield* items(call.received, count + 2);
      },
    );
    expect(indexes).toEqual(allIndexes);
  });
});
