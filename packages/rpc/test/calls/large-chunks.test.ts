import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { servedPool } from '../calls-world.ts';

const describeChunk = (chunk: Uint8Array) => ({
  type: chunk.constructor.name,
  byteOffset: chunk.byteOffset,
  memory: Buffer.from(chunk.buffer).toString('base64'),
});

class Mirror {
  count = 0;

  async *echo(parts: AsyncIterable<Uint8Array>) {
    for await (const part of parts) {
      this.count++;
      yield describeChunk(part);
      yield part;
      part.fill(0);
    }
  }
}

test('large parts and items keep their type, and each has its whole ArrayBuffer, in several streams at once', async () => {
  const { pool } = await servedPool(Mirror);
  async function echo(sizeBytes: number) {
    const chunks = [randomBytes(sizeBytes), new Uint8Array(randomBytes(sizeBytes))];
    const expected = chunks.map(describeChunk).flatMap((each) => [each, each]);
    async function* parts() {
      for (const chunk of chunks) yield await Promise.resolve(chunk);
    }
    const items = [];
    for await (const item of pool.session().echo(parts())) items.push(item);
    expect(items.map((item) => (item instanceof Uint8Array ? describeChunk(item) : item))).toEqual(expected);
  }
  const smallestUnpooledBytes = Buffer.poolSize / 2; // Node cuts smaller Buffers from a pool, whose size depends on its version
  await Promise.all([Math.max(8_191, smallestUnpooledBytes), 8_192, 65_536].map(echo));
});
