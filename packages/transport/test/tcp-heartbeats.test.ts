import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { EchoEndpoint, works } from './support/echo-endpoint.ts';
import { RawPeer } from './support/raw-peer.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['performance', 'setInterval', 'clearInterval'] }));
afterEach(() => void vi.useRealTimers());

const timing = { heartbeatIntervalMs: 100, handshakeTimeoutMs: 60_000, connectTimeoutMs: 60_000 };

/** Sends a heartbeat in each interval. @returns how many heartbeats the endpoint has sent in five intervals */
async function heartbeatsOfEndpoint(): Promise<number> {
  const echo = await EchoEndpoint.open({ timing });
  const peer = new RawPeer(echo.local).hello();
  onTestFinished(() => void peer.socket.destroy());
  const countOf = (type: string): number => peer.frames.filter((frame) => frame.type === type).length;
  for (let token = 1; token <= 6; token += 1) {
    if (token > 1) vi.advanceTimersByTime(timing.heartbeatIntervalMs);
    await peer.frame({ type: 'heartbeat', count: 0, token }).until(() => countOf('heartbeat-ack') === token);
  }
  return countOf('heartbeat');
}

it('the accepting side only answers once it has seen the pace of its peer', async () => {
  expect(await heartbeatsOfEndpoint()).toBe(2);
});

it('the associations of a transport share a timer, which ends with the last one', async () => {
  const echo = await EchoEndpoint.open({ timing });
  const clients = [echo.connect(), echo.connect()];
  for (const client of clients) expect(await works(client)).toBe(true);
  expect(vi.getTimerCount()).toBe(1);
  for (const { association } of clients) association.abort();
  await Promise.all(echo.accepted.map((side) => side.ended()));
  expect(vi.getTimerCount()).toBe(0);
});
