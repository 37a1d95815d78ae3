import { Socket, createSocket } from 'node:dgram';
import { once } from 'node:events';
import { expect, onTestFinished, test, vi } from 'vitest';
import { lifelinePortOf, noteOf, packetOfNote, uint16s } from '../../src/link/link-note.ts';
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

test('a packet on trial is refused by a closed port, and is sent only once for all who ask meanwhile', async () => {
  const link = open();
  const { socket, probes } = await silentSocket();
  onTestFinished(() => void socket.close());
  const gone = open();
  gone.close();
  const [packet, livingPort] = [Buffer.from('an INIT'), socket.address().port];
  const refusedPorts: number[] = [];
  for (const udpPort of [livingPort, livingPort, gone.udpPort, gone.udpPort])
    onTestFinished(link.tryPacket(packet, address, { address, udpPort }, () => refusedPorts.push(udpPort)));
  await vi.waitFor(
    () => expect([refusedPorts, probes]).toEqual([[gone.udpPort, gone.udpPort], [packet]]),
    soon,
  );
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

/** Links with one peer each, which answers, on a clock of the test. `probesIn` lets time pass, and counts the probes. */
async function watching(
  links: number,
  isIdle: () => boolean,
): Promise<{ watches: ProcessWatch[]; probesIn: (durationMs: number) => number }> {
  vi.resetModules(); // the peers of other tests would count
  const { PeerWatch } = await import('../../src/link/peer-watch.ts');
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  const sockets: Socket[] = [];
  const send = vi.spyOn(Socket.prototype, 'send').mockImplementation(function (this: Socket, packet) {
    if (lifelinePortOf(noteOf(packet as Uint8Array)) === undefined) sockets.push(this);
  });
  const watches = Array.from({ length: links }, () =>
    new PeerWatch(1).watch(address, { address, udpPort: 9 }, () => undefined, isIdle),
  );
  onTestFinished(() => {
    for (const { end } of watches) end();
    send.mockRestore();
    vi.useRealTimers();
  });
  const probesIn = (durationMs: number): number => {
    let probes = 0;
    for (let passedMs = 0; passedMs < durationMs; passedMs += 1) {
      vi.advanceTimersByTime(1);
      probes += sockets.length;
      for (const socket of sockets.splice(0)) socket.emit('message', packetOfNote(uint16s(250)));
    }
    return probes;
  };
  return { watches, probesIn };
}

test.each([8, 32])(
  '%i idle peers of a process get 32 probes a second in all, and awaited ones 4 each',
  async (peers) => {
    let isIdle = true;
    const { watches, probesIn } = await watching(peers, () => isIdle);
    probesIn(1_000);
    expect(probesIn(1_000)).toBe(32);
    isIdle = false;
    for (const watch of watches) watch.heard?.();
    expect(probesIn(1_000)).toBe(4 * peers);
  },
);

test.each([
  { isIdle: true, probes: 2 },
  { isIdle: false, probes: 128 },
])('after 30 s without data, a single peer gets $probes probes in 32 s if isIdle is $isIdle', async (row) => {
  const { probesIn } = await watching(1, () => row.isIdle);
  probesIn(31_000);
  expect(probesIn(32_000)).toBe(row.probes);
});

test('unanswered data to a quiet peer gets a probe at once, and data of the peer restores the pace', async () => {
  const { watches, probesIn } = await watching(1, () => true);
  probesIn(35_000);
  watches[0]?.ask();
  expect(probesIn(10)).toBe(1);
  watches[0]?.heard?.();
  probesIn(1_000);
  expect(probesIn(1_000)).toBe(4);
});

test('data gets no probe if data of the peer has just come, or answers it', async () => {
  const { watches, probesIn } = await watching(1, () => false);
  const [{ ask, heard } = expect.unreachable()] = watches;
  probesIn(50);
  ask();
  probesIn(1);
  heard?.();
  ask();
  expect(probesIn(50)).toBe(0);
  ask();
  expect(probesIn(10)).toBe(1);
});

test('data that follows a probe closely gets its own as soon as the pace allows', async () => {
  const { watches, probesIn } = await watching(1, () => false);
  expect(probesIn(11)).toBe(1);
  watches[0]?.ask();
  expect([probesIn(20), probesIn(20)]).toEqual([0, 1]);
});
