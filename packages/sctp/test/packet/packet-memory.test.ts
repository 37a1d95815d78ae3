import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { header } from '../support/packets.ts';

vi.resetModules(); // other tests have left packets in the buffer
const { UdpSocket } = await import('../../src/link/udp-socket.ts');
const { PacketWriter, releasePacket } = await import('../../src/packet/packet-writer.ts');
vi.resetModules(); // and later ones must not write into this one

function filled(sizeBytes: number, writer = new PacketWriter(header, 30_000)): Uint8Array {
  const at = writer.startChunk(10, 0, 4 + sizeBytes);
  writer.bytes.fill(0xff, at, at + sizeBytes);
  return writer.finish();
}

test('the memory of packets is cleared and used again once all are finished and released', () => {
  const open = new PacketWriter(header, 30_000);
  const [first, second] = [filled(20_000), filled(20_000)];
  const copy = second.slice();
  releasePacket(first);
  releasePacket(filled(100, open));
  expect(Buffer.compare(second, copy)).toBe(0);
  releasePacket(second);
  expect(second.every((byte) => byte === 0)).toBe(true);
  const next = filled(20_000);
  expect([next.buffer === first.buffer, next.byteOffset]).toEqual([true, 0]);
  releasePacket(next);
});

test('a socket releases the packets that it has sent', async () => {
  const arrived: Uint8Array[] = [];
  const socket = new UdpSocket('127.0.0.1', 0, {
    onPacket: (packet) => arrived.push(packet),
    onError: () => undefined,
  });
  onTestFinished(() => socket.close());
  const packets = [filled(9_000), filled(9_000)];
  const copies = Buffer.concat(packets);
  for (const packet of packets) socket.send(packet, socket);
  while (arrived.length < packets.length) await nextTurn();
  expect(Buffer.concat(arrived).equals(copies)).toBe(true);
  expect(Buffer.concat(packets).every((byte) => byte === 0)).toBe(true);
});
