// A sender reuses the memory of large items and upload parts over TCP and TLS. No reader may see that.
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Registrar, connect, serve, silent } from '../../src/index.ts';

const itemCount = 300;
/** Runs of items with the same size and class, so that buffers fit for a while, and then do not. */
const shapeOf = (index: number) => ({
  sizeBytes: index % 100 < 80 ? 65_536 : 20_000,
  isBuffer: index % 50 < 40,
});
const byteOf = (stream: number, index: number): number => (stream * 37 + index) % 251;

async function* chunksOf(stream: number, count: number) {
  const memory = new ArrayBuffer(65_536); // the program reuses its own buffer too
  for (let index = 0; index < count; index++) {
    const { sizeBytes, isBuffer } = shapeOf(index);
    const chunk = isBuffer ? Buffer.from(memory, 0, sizeBytes) : new Uint8Array(memory, 0, sizeBytes);
    yield await Promise.resolve(chunk.fill(byteOf(stream, index)));
  }
}

function expectIntact(chunks: readonly Uint8Array[], stream: number, count: number): void {
  const described = chunks.map((chunk, index) => ({
    sizeBytes: chunk.buffer.byteLength,
    isBuffer: Buffer.isBuffer(chunk),
    isIntact: Buffer.alloc(chunk.length, byteOf(stream, index)).equals(chunk),
  }));
  expect(described).toEqual(
    Array.from({ length: count }, (_, index) => ({ ...shapeOf(index), isIntact: true })),
  );
}

async function startRegistrar(transport: 'tcp' | 'sctp-udp') {
  const registrar = await Registrar.start({
    transport,
    asap: '127.0.0.1:0',
    enrp: '127.0.0.1:0',
    log: silent,
  });
  onTestFinished(() => registrar.stop());
  return { transport, registrars: [registrar.asapAddress], log: silent };
}

const files = { download: (stream: number) => chunksOf(stream, itemCount) };

test.each([
  ['tcp', true],
  ['sctp-udp', false],
] as const)('readers keep whole and correct items over %s, at any pace', async (transport, reusesBuffers) => {
  const options = await startRegistrar(transport);
  const server = await serve('files', files, { ...options, methods: ['download'] });
  onTestFinished(() => server.abort());
  await using one = connect<typeof files>('files', options);
  await using other = connect<typeof files>('files', options);
  const from = vi.spyOn(Buffer, 'from');
  onTestFinished(() => from.mockRestore());

  const streams = await Promise.all(
    [one, one, other].map(async (pool, stream) => {
      const items: Uint8Array[] = [];
      for await (const item of pool.download(stream))
        if (items.push(item) % 70 === 0 && stream === 0) await sleep(20);
      return items;
    }),
  );

  const newCopies = from.mock.calls.filter(([source]) => Buffer.isBuffer(source) && source.length >= 20_000);
  const bufferItems = streams.flat().filter((item) => Buffer.isBuffer(item));
  expect(newCopies.length < bufferItems.length).toBe(reusesBuffers);
  for (const [stream, items] of streams.entries()) expectIntact(items, stream, itemCount);
});

test('an upload keeps its first parts for the next server, and reuses the memory of later ones', async () => {
  const partCount = 600; // about twice of what is kept
  const options = await startRegistrar('tcp');
  const runs: Uint8Array[][] = [];
  const store = {
    async put(upload: AsyncIterable<Uint8Array>): Promise<number> {
      const parts: Uint8Array[] = [];
      runs.push(parts);
      for await (const part of upload)
        if (parts.push(part) === 100 && runs.length === 1) {
          await startServer();
          await first.abort();
        }
      return parts.length;
    },
  };
  const startServer = async () => {
    const server = await serve('store', store, { ...options, methods: ['put'] });
    onTestFinished(() => server.abort());
    return server;
  };
  const first: { abort(): Promise<void> } = await startServer();
  await using pool = connect<typeof store>('store', options);
  const from = vi.spyOn(Buffer, 'from');
  onTestFinished(() => from.mockRestore());

  expect(await pool.put(chunksOf(0, partCount))).toBe(partCount);

  const [, parts = []] = runs;
  const newCopies = from.mock.calls.filter(([source]) => Buffer.isBuffer(source) && source.length >= 20_000);
  expect(newCopies.length).toBeLessThan(parts.filter((part) => Buffer.isBuffer(part)).length);
  expectIntact(parts, 0, partCount);
});
