import { until } from '@rserpool/testkit/until';
import { describe, expect, it, vi } from 'vitest';
import { EchoEndpoint, message } from './support/echo-endpoint.ts';
import type { Notes } from './support/echo-endpoint.ts';
import { RawPeer, dataFrame } from './support/raw-peer.ts';

const limits = {
  maxMessageBytes: 1_000,
  highWaterBytes: 2_000,
  lowWaterBytes: 500,
  maxBufferedBytes: 10_000,
};
const quiet = { acknowledgeDelayMs: 1, heartbeatIntervalMs: 60_000, heartbeatTimeoutMs: 0 };
const large = { payloadProtocolId: 0, streamId: 0, data: new Uint8Array(1_000) };

/** An accepted association that does not echo, and a peer whose hello has no flags. */
async function pair(
  options: Parameters<typeof EchoEndpoint.open>[0],
): Promise<{ peer: RawPeer; side: Notes; association: NonNullable<Notes['association']> }> {
  const echo = await EchoEndpoint.open(options);
  const peer = new RawPeer(echo.local).hello();
  await peer.until(() => peer.frames.length > 0);
  const side = echo.accepted[0];
  if (side?.association === undefined) throw new Error('not accepted');
  side.onMessage = (received): void => void side.received.push(received);
  return { peer, side, association: side.association };
}

/** The DATA frame of a sender that waits for room. */
function urgent(text: string): Uint8Array {
  const frame = dataFrame(message(text));
  frame[1] = 0x01;
  return frame;
}

function has(peer: RawPeer, type: string, count: number): () => boolean {
  return () => peer.frames.some((frame) => frame.type === type && 'count' in frame && frame.count === count);
}

describe('a paused association', () => {
  it.each([
    ['its own limit', limits],
    ['the budget of all', { ...limits, maxBufferedBytes: 1_000_000, maxUnfinishedBytes: 10_000 }],
  ])('stops reading at %s, and goes on after resume', async (_, given) => {
    const { peer, side, association } = await pair({ limits: given, timing: quiet });
    association.pause();
    peer.data(large).frame({ type: 'heartbeat', count: 0, token: 1 });
    await peer.until(has(peer, 'heartbeat-ack', 0));
    for (let index = 1; index < 20; index += 1) peer.data(large);
    peer.frame({ type: 'heartbeat', count: 0, token: 2 });
    await new Promise((resolve) => setTimeout(resolve, 30));
    association.resume();
    await peer.until(has(peer, 'heartbeat-ack', 20));
    expect(side.received).toHaveLength(20);
    peer.socket.destroy();
  });

  it('does not wait for ever for an acknowledgement behind what it cannot keep', async () => {
    const timing = { heartbeatIntervalMs: 20, heartbeatTimeoutMs: 200 };
    const { peer, side, association } = await pair({ limits, timing });
    association.pause();
    while (association.send(large));
    for (let index = 0; index < 20; index += 1) peer.data(large);
    expect(await side.ended()).toBe('lost');
  });

  it('acknowledges ahead if both sides wait for room, and delivers that before it is down', async () => {
    const { peer, side, association } = await pair({ limits, timing: quiet });
    association.pause();
    while (association.send(large));
    await peer.bytes(urgent('one')).until(has(peer, 'ack', 1));
    expect(side.received).toEqual([]);
    peer.socket.destroy();
    expect([await side.ended(), side.received]).toEqual(['lost', [message('one')]]);
  });
});

it('the last count is repeated while a message is arriving, which the sender takes as progress', async () => {
  const { peer, side, association } = await pair({ timing: quiet });
  const onProgress = vi.fn();
  Object.assign(side, { onProgress });
  await peer.bytes(dataFrame(large).subarray(0, 500)).until(has(peer, 'ack', 0));
  expect(onProgress).toHaveBeenLastCalledWith('in');
  association.send(large);
  await peer.until(() => peer.frames.some(({ type }) => type === 'data'));
  peer.bytes(dataFrame(large).subarray(500)).frame({ type: 'ack', count: 0 });
  await until(() => expect(onProgress).toHaveBeenLastCalledWith('out'));
  peer.socket.destroy();
});
