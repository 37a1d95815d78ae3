import { fileURLToPath } from 'node:url';
import type { MessageTransport } from '@rserpool/wire';
import { lacks, missingPosix } from '@rserpool/testkit/needs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { TcpTransport } from '../src/tcp/tcp-transport.ts';
import { EchoEndpoint, Notes, message, withHonest } from './support/echo-endpoint.ts';
import { RawPeer, dataFrame } from './support/raw-peer.ts';

const timing = { heartbeatIntervalMs: 50, heartbeatTimeoutMs: 300 };
const impatient = { timing: { handshakeTimeoutMs: 200, heartbeatIntervalMs: 50, heartbeatTimeoutMs: 200 } };

/** Starts an echo server in another process. */
async function echoProcess(): Promise<{ child: Subprocess; remote: MessageTransport }> {
  const script = fileURLToPath(new URL('support/echo-process.mjs', import.meta.url));
  const child = new Subprocess([process.execPath, script], { stderr: 'inherit' });
  onTestFinished(() => child.kill('SIGKILL'));
  const port = Number(await child.stdout.take());
  return { child, remote: { protocol: 'tcp', port, use: 'data-control', addresses: ['127.0.0.1'] } };
}

describe('a peer in another process', () => {
  it("that is killed is 'lost', and what it has not taken is handed back", async () => {
    const { child, remote } = await echoProcess();
    const notes = new Notes();
    const association = new TcpTransport({ timing }).connect(remote, notes);
    const count = 500;
    for (let index = 0; index < count; index += 1) association.send(message(`message ${index}`));
    await notes.until(() => notes.received.length >= 10);
    child.kill('SIGKILL');
    for (let index = count; index < 2 * count; index += 1) association.send(message(`message ${index}`));
    expect(await notes.ended()).toBe('lost');
    const text = (index: number): string => new TextDecoder().decode(notes.down?.undelivered[index]?.data);
    const undelivered = notes.down?.undelivered.length ?? 0;
    expect(undelivered).toBeGreaterThanOrEqual(count); // it has taken some of the others, whose echoes may be lost
    expect([text(0), text(undelivered - 1)]).toEqual([
      `message ${2 * count - undelivered}`,
      `message ${2 * count - 1}`,
    ]);
  });

  it.skipIf(lacks(missingPosix('SIGSTOP')))("that is stopped is 'lost' because of its silence", async () => {
    const { child, remote } = await echoProcess();
    const notes = new Notes();
    const association = new TcpTransport({ timing }).connect(remote, notes);
    association.send(message('before'));
    await notes.until(() => notes.received.length > 0);
    child.kill('SIGSTOP');
    association.send(message('after'));
    expect(await notes.ended()).toBe('lost');
    expect(notes.down?.undelivered.at(-1)).toEqual(message('after'));
  });

  it.skipIf(lacks(missingPosix('SIGSTOP')))(
    'is overdue while it is stopped, long before it is lost',
    async () => {
      const { child, remote } = await echoProcess();
      const notes = new Notes();
      const patient = { ...timing, heartbeatTimeoutMs: 600_000 };
      const association = new TcpTransport({ timing: patient }).connect(remote, notes);
      onTestFinished(() => association.abort());
      association.send(message('before'));
      await notes.until(() => notes.received.length > 0);
      child.kill('SIGSTOP');
      await expect.poll(() => association.isPeerOverdue, { timeout: 60_000 }).toBe(true);
      child.kill('SIGCONT');
      await expect.poll(() => association.isPeerOverdue, { timeout: 60_000 }).toBe(false);
    },
  );
});

describe('heartbeats', () => {
  it('are answered with their token and the count of messages', async () => {
    const echo = await EchoEndpoint.open(impatient);
    const peer = new RawPeer(echo.local)
      .hello()
      .data(message('one'))
      .frame({ type: 'heartbeat', count: 0, token: 0xcafe });
    await peer.until(() => peer.frames.some((frame) => frame.type === 'heartbeat-ack'));
    expect(peer.frames).toContainEqual({ type: 'heartbeat-ack', count: 1, token: 0xcafe });
    peer.socket.destroy();
  });

  it('are frequent enough for a peer with a shorter timeout', async () => {
    const echo = await EchoEndpoint.open({
      timing: { heartbeatIntervalMs: 60_000, heartbeatTimeoutMs: 200_000 },
    });
    const peer = new RawPeer(echo.local).frame({
      type: 'hello',
      maxMessageBytes: 1_000,
      heartbeatTimeoutMs: 150,
    });
    await peer.until(() => peer.frames.filter((frame) => frame.type === 'heartbeat').length >= 3);
    peer.socket.destroy();
  });

  it('do not consider a slow reader dead, on either side', async () => {
    const echo = await EchoEndpoint.open(impatient);
    const { notes, association } = echo.connect();
    association.send(message('first'));
    await notes.until(() => notes.received.length > 0);
    const server = echo.accepted[0]?.association;
    server?.pause();
    const big = { payloadProtocolId: 0, streamId: 0, data: new Uint8Array(1_000_000) };
    for (let index = 0; index < 10; index += 1) association.send(big);
    await new Promise((resolve) => setTimeout(resolve, 800)); // the heartbeat timeout is 200 ms
    expect([notes.down, echo.accepted[0]?.down]).toEqual([undefined, undefined]);
    server?.resume();
    await notes.until(() => notes.received.length === 11 || notes.down !== undefined);
    expect(notes.down).toBeUndefined();
  });

  it('survive an event loop that is blocked for longer than the timeout', async () => {
    const echo = await EchoEndpoint.open(impatient);
    const { notes, association } = echo.connect();
    await notes.until(() => notes.up);
    const endMs = performance.now() + 600;
    while (performance.now() < endMs); // both sides are in this process, so each sees the other silent for 600 ms
    association.send(message('after the block'));
    await notes.until(() => notes.received.length > 0 || notes.down !== undefined);
    expect(notes.received).toEqual([message('after the block')]);
  });
});

describe('half-open connections', () => {
  it.each([
    ['nothing at all', ''],
    ['a part of a hello', 'd2535046010000'],
  ])('%s, then silence: the connection closes after handshakeTimeoutMs', async (_name, hex) => {
    await withHonest(impatient, async (echo) => {
      const silent = new RawPeer(echo.local).bytes(Buffer.from(hex, 'hex'));
      await silent.ended();
      expect(echo.log.map(({ text }) => text)).toEqual(['no hello from the peer within 200 ms']);
      expect(echo.accepted.length).toBe(1);
    });
  });

  it('a hello that arrives byte by byte and never ends: the connection closes as well', async () => {
    await withHonest(impatient, async (echo) => {
      const slow = new RawPeer(echo.local);
      const hello = Buffer.from('d253504601000100', 'hex'); // claims to be 256 bytes long
      let at = 0;
      const drip = setInterval(() => slow.bytes(Buffer.of(hello[at++] ?? 0)), 20);
      await slow.ended();
      clearInterval(drip);
      expect(echo.log[0]?.text).toMatch(/no hello/);
    });
  });

  it.each([
    ['hello', []],
    ['hello and a part of a frame', [dataFrame(message('never complete')).subarray(0, 15)]],
  ])("%s, then silence: 'lost' after the heartbeat timeout", async (_name, rest) => {
    await withHonest(impatient, async (echo) => {
      const silent = new RawPeer(echo.local).hello().bytes(...rest);
      await silent.ended();
      const side = echo.accepted[1];
      expect(await side?.ended()).toBe('lost');
      expect(side?.received).toEqual([]);
      expect(echo.log.map(({ text }) => text)).toEqual(['nothing received for 200 ms']);
    });
  });

  it('a peer that sends a byte now and then is not lost, and its message arrives', async () => {
    await withHonest(impatient, async (echo) => {
      const slow = new RawPeer(echo.local).hello();
      for (const byte of dataFrame(message('slow but honest'))) {
        slow.bytes(Uint8Array.of(byte));
        await new Promise((resolve) => setTimeout(resolve, 20));
      }
      await slow.until(() => slow.frames.some((frame) => frame.type === 'data') || slow.over);
      expect(echo.accepted[1]?.received).toEqual([message('slow but honest')]);
      slow.socket.destroy();
    });
  });
});
