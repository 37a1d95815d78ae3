// A server reuses the memory of large items over TCP and TLS. No reader may see that.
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

const files = {
  async *download(stream: number) {
    const memory = new ArrayBuffer(65_536); // the handler reuses its own buffer too
    for (let index = 0; index < itemCount; index++) {
      const { sizeBytes, isBuffer } = shapeOf(index);
      const item = isBuffer ? Buffer.from(memory, 0, sizeBytes) : new Uint8Array(memory, 0, sizeBytes);
      yield await Promise.resolve(item.fill(byteOf(stream, index)));
    }
  },
};

test.each([
  ['tcp', true],
  ['sctp-udp', false],
] as const)('readers keep whole and correct items over %s, at any pace', async (transport, reusesBuffers) => {
  const registrar = await Registrar.start({
    transport,
    asap: '127.0.0.1:0',
    enrp: '127.0.0.1:0',
    log: silent,
  });
  onTestFinished(() => registrar.stop());
  const options = { transport, registrars: [registrar.asapAddress], log: silent };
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
  for (const [stream, items] of streams.entries()) {
    const described = items.map((item, index) => ({
      sizeBytes: item.buffer.byteLength,
      isBuffer: Buffer.isBuffer(item),
      isIntact: Buffer.alloc(item.length, byteOf(stream, index)).equals(item),
    }));
    const expected = Array.from({ length: itemCount }, (_, index) => ({ ...shapeOf(index), isIntact: true }));
    expect(described).toEqual(expected);
  }
});
