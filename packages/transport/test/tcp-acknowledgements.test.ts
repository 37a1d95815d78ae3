import { until } from '@rserpool/testkit/until';
import { describe, expect, it } from 'vitest';
import { EchoEndpoint, message } from './support/echo-endpoint.ts';
import type { Notes } from './support/echo-endpoint.ts';
import { RawPeer, dataFrame } from './support/raw-peer.ts';

/** Stops the echo. */
function mute(notes: Notes | undefined): void {
  if (notes === undefined) throw new Error('not accepted');
  notes.onMessage = (): void => undefined;
}

describe('acknowledgements', () => {
  it('are sent after the delay if there is nothing else to send', async () => {
    const echo = await EchoEndpoint.open({
      timing: { acknowledgeDelayMs: 20, heartbeatIntervalMs: 60_000, heartbeatTimeoutMs: 0 },
    });
    const peer = new RawPeer(echo.local).hello();
    await peer.until(() => peer.frames.length > 0);
    mute(echo.accepted[0]);
    peer.data(message('one')).data(message('two'));
    await peer.until(() => peer.frames.some((frame) => frame.type === 'ack'));
    expect(peer.frames.filter((frame) => frame.type === 'ack')).toEqual([{ type: 'ack', count: 2 }]);
    peer.socket.destroy();
  });

  it('are sent at once if the sender asks for it, and after every 256 messages or 256 KiB', async () => {
    const echo = await EchoEndpoint.open({
      timing: { acknowledgeDelayMs: 60_000, heartbeatIntervalMs: 60_000, heartbeatTimeoutMs: 0 },
    });
    const peer = new RawPeer(echo.local).hello();
    await peer.until(() => peer.frames.length > 0);
    mute(echo.accepted[0]);
    const acknowledged = (count: number) => (): boolean =>
      peer.frames.some((frame) => frame.type === 'ack' && frame.count === count);
    const asking = dataFrame(message('now'));
    asking[1] = 0x01;
    await peer.bytes(asking).until(acknowledged(1));
    await peer.bytes(...Array.from({ length: 256 }, () => dataFrame(message('x')))).until(acknowledged(257));
    await peer
      .data({ payloadProtocolId: 0, streamId: 0, data: new Uint8Array(262_144) })
      .until(acknowledged(258));
    peer.socket.destroy();
  });

  it('do not include messages that a paused application has not received', async () => {
    const echo = await EchoEndpoint.open({
      timing: { acknowledgeDelayMs: 1, heartbeatIntervalMs: 60_000, heartbeatTimeoutMs: 0 },
    });
    const peer = new RawPeer(echo.local).hello();
    await peer.until(() => peer.frames.length > 0);
    const side = echo.accepted[0];
    if (side === undefined) throw new Error('not accepted');
    side.onMessage = (received): void => {
      side.association?.pause();
      side.received.push(received);
    };
    for (let index = 0; index < 5; index += 1) peer.data(message(String(index)));
    await peer.until(() => peer.frames.some((frame) => frame.type === 'ack'));
    await new Promise((resolve) => setTimeout(resolve, 50));
    expect(side.received.length).toBe(1);
    expect(peer.frames.filter((frame) => frame.type === 'ack')).toEqual([{ type: 'ack', count: 1 }]);
    peer.socket.destroy();
  });

  it('are requested only by a sender that waits for room', async () => {
    const never = { acknowledgeDelayMs: 60_000, heartbeatIntervalMs: 60_000, heartbeatTimeoutMs: 0 };
    const limits = {
      maxMessageBytes: 1_000,
      highWaterBytes: 5_000,
      lowWaterBytes: 1_000,
      maxBufferedBytes: 100_000,
    };
    const echo = await EchoEndpoint.open({ timing: never, limits });
    const { notes, association } = echo.connect();
    await notes.until(() => notes.up);
    mute(echo.accepted[0]);
    const data = { payloadProtocolId: 0, streamId: 0, data: new Uint8Array(1_000) };
    for (let index = 0; index < 5; index += 1) association.send(data);
    await notes.until(() => notes.writable === 1);

    const peer = new RawPeer(echo.local).hello();
    await peer.until(() => peer.frames.length > 0);
    const side = echo.accepted[1]?.association;
    const flags = (): boolean[] =>
      peer.frames.flatMap((frame) => (frame.type === 'data' ? [frame.ackNow] : []));
    for (const fullTurn of [false, true, false]) {
      const before = flags().length;
      const room = Array.from({ length: fullTurn ? 5 : 1 }, () => side?.send(data));
      expect(room.includes(false)).toBe(fullTurn);
      await peer.until(() => flags().length === before + room.length);
      expect(flags().slice(before).includes(true)).toBe(fullTurn);
      peer.frame({ type: 'ack', count: flags().length });
      const receivedBefore = echo.accepted[1]?.received.length ?? 0;
      await peer.data(message('in order behind the ack')).until(() => flags().length > before + room.length);
      peer.frame({ type: 'ack', count: flags().length });
      expect(echo.accepted[1]?.received.length).toBe(receivedBefore + 1);
    }
    peer.socket.destroy();
  });

  it('are sent at once when both sides close', async () => {
    const never = {
      acknowledgeDelayMs: 60_000,
      heartbeatIntervalMs: 60_000,
      heartbeatTimeoutMs: 0,
      closeTimeoutMs: 60_000,
    };
    const echo = await EchoEndpoint.open({ timing: never });
    const { notes, association } = echo.connect();
    await notes.until(() => notes.up);
    const sides = [association, echo.accepted[0]?.association];
    // The first heartbeats also carry acknowledgements, so wait until they are over.
    await until(() => sides.every((side) => side?.roundTripTimeMs() !== undefined));
    for (const side of sides) {
      side?.send(message('last'));
      side?.close();
    }
    expect([await notes.ended(), await echo.accepted[0]?.ended()]).toEqual(['closed', 'closed']);
  });

  it('are read after the peer has closed, even if the application has paused', async () => {
    const echo = await EchoEndpoint.open({ timing: { closeTimeoutMs: 60_000 } });
    const peer = new RawPeer(echo.local).hello();
    await peer.until(() => peer.frames.length > 0);
    const last = Buffer.concat([dataFrame(message('last')), Buffer.from('050000000000000400000000', 'hex')]);
    peer.bytes(last);
    await peer.until(() => peer.frames.some((frame) => frame.type === 'close'));
    echo.accepted[0]?.association?.pause();
    peer.frame({ type: 'ack', count: 1 });
    peer.socket.end();
    expect(await echo.accepted[0]?.ended()).toBe('closed');
  });
});
