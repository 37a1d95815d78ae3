import { Socket, createSocket } from 'node:dgram';
import { once } from 'node:events';
import { expect, onTestFinished, test, vi } from 'vitest';
import { UdpLink } from '../../src/link/udp-link.ts';
import type { ProcessWatch } from '../../src/port/packet-link.ts';

const address = '127.0.0.1';

function open(): UdpLink {
  const link = new UdpLink({ addresses: [address], udpPort: 0 });
  onTestFinished(() => link.close());
  return link;
}

/** Watches whoever has a UDP port. @returns how often packets were refused, as far as it was told */
function refusals(link: UdpLink, udpPort: number): { count: number; readonly watch: ProcessWatch } {
  const told = { count: 0, watch: link.watch(address, { address, udpPort }, () => (told.count += 1)) };
  return told;
}

/** Somebody else's stack, which counts what comes and says nothing. */
async function silentSocket(): Promise<{ socket: Socket; probes: Buffer[] }> {
  const probes: Buffer[] = [];
  const socket = createSocket('udp4').on('message', (probe) => probes.push(probe));
  await once(socket.bind(0, address), 'listening');
  return { socket, probes };
}

const soon = { timeout: 20_000, interval: 10 };

test('a probe that finds no file descriptor free is not sent, and that is all', async () => {
  const link = open();
  const bind = vi.spyOn(Socket.prototype, 'bind').mockImplementation(function (this: Socket) {
    this.emit('error', Object.assign(new Error('bind EMFILE'), { code: 'EMFILE' }));
    return this;
  });
  onTestFinished(() => bind.mockRestore());
  const { watch } = refusals(link, 9);
  await vi.waitFor(() => expect(bind.mock.calls.length).toBeGreaterThan(3), soon); // an exception in a timer fails the run
  watch.end();
});

test('a link tells once that a peer is gone which was there, and both sides may watch', async () => {
  const [one, other] = [open(), open()];
  const told = refusals(one, other.udpPort);
  const toldOther = refusals(other, one.udpPort);
  await new Promise((resolve) => setTimeout(resolve, 500));
  expect([told.count, toldOther.count]).toEqual([0, 0]);
  other.close();
  await vi.waitFor(() => expect(told.count).toBe(1), soon);
  await new Promise((resolve) => setTimeout(resolve, 500));
  expect(told.count).toBe(1);
});

test('somebody who has never answered is told of once: a firewall refuses strangers too', async () => {
  const link = open();
  const { socket, probes } = await silentSocket();
  const told = refusals(link, socket.address().port);
  await vi.waitFor(() => expect(probes.length).toBeGreaterThan(1), soon);
  expect(probes[0]?.readUint32BE(4)).toBe(0); // a tag that other stacks discard
  socket.close();
  await vi.waitFor(() => expect(told.count).toBe(1), soon);
  await new Promise((resolve) => setTimeout(resolve, 2_000));
  expect(told.count).toBe(1);
});

test('who opens an association hears at once that nobody has the port, and nothing of somebody who says nothing', async () => {
  const link = open();
  const { socket, probes } = await silentSocket();
  onTestFinished(() => void socket.close());
  const gone = open();
  gone.close();
  const refusedPorts: number[] = [];
  for (const { udpPort } of [gone, { udpPort: socket.address().port }])
    onTestFinished(link.probe(address, { address, udpPort }, () => refusedPorts.push(udpPort)));
  await vi.waitFor(() => expect([refusedPorts, probes.length]).toEqual([[gone.udpPort], 1]), soon);
});

test('nothing is sent any more when nobody watches', async () => {
  const link = open();
  const { socket, probes } = await silentSocket();
  onTestFinished(() => void socket.close());
  const told = refusals(link, socket.address().port);
  await vi.waitFor(() => expect(probes.length).toBe(1), soon);
  told.watch.end();
  await new Promise((resolve) => setTimeout(resolve, 700));
  expect(probes.length).toBe(1);
});

test('a peer of 0.1.0, whose probes are bare, gets bare answers and probes', async () => {
  const link = open();
  const { socket, probes } = await silentSocket();
  onTestFinished(() => void socket.close());
  const { port } = socket.address();
  refusals(link, port);
  socket.send(Uint8Array.of(port >> 8, port & 0xff, 0, 250), link.udpPort, address);
  const [answer, probe] = [Buffer.of(0, 250), Buffer.of(link.udpPort >> 8, link.udpPort & 0xff, 0, 250)];
  await vi.waitFor(() => expect(probes).toEqual(expect.arrayContaining([answer, probe])), soon);
});
