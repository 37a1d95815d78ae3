import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { defaultTransportTiming } from '../src/limits.ts';
import { Heartbeat } from '../src/tcp/heartbeat.ts';
import type { HeartbeatOptions } from '../src/tcp/heartbeat.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['performance', 'setInterval', 'clearInterval'] }));
afterEach(() => void vi.useRealTimers());

function started(changes: Partial<HeartbeatOptions> = {}): {
  heartbeat: Heartbeat;
  tokens: number[];
  silences: number[];
} {
  const heartbeat = new Heartbeat();
  const tokens: number[] = [];
  const silences: number[] = [];
  heartbeat.start({
    intervalMs: 100,
    timeoutMs: 400,
    peerTimeoutMs: 0,
    isReading: () => true,
    sendHeartbeat: (token) => tokens.push(token),
    onSilence: () => {
      heartbeat.stop();
      silences.push(performance.now());
    },
    ...changes,
  });
  return { heartbeat, tokens, silences };
}

describe('Heartbeat', () => {
  it('sends now and after every interval', () => {
    const { tokens, heartbeat } = started();
    vi.advanceTimersByTime(350);
    expect(tokens).toEqual([1, 2, 3, 4]);
    heartbeat.stop();
    vi.advanceTimersByTime(1_000);
    expect(tokens.length).toBe(4);
  });

  it.each([1, 1_000, 1_999])(
    'by default gives a peer up after 10 to 14 s (last heard at %i ms)',
    (heardAtMs) => {
      const { heartbeatIntervalMs: intervalMs, heartbeatTimeoutMs: timeoutMs } = defaultTransportTiming;
      const { heartbeat, silences } = started({ intervalMs, timeoutMs });
      vi.advanceTimersByTime(heardAtMs);
      heartbeat.received();
      vi.advanceTimersByTime(9_999);
      expect(silences).toHaveLength(0);
      vi.advanceTimersByTime(4_001);
      expect(silences).toHaveLength(1);
    },
  );

  it('detects silence after the timeout and at most two more intervals', () => {
    const { heartbeat, silences } = started();
    for (let times = 0; times < 30; times += 1) {
      vi.advanceTimersByTime(330);
      heartbeat.received();
    }
    expect(silences).toEqual([]);
    const receivedAtMs = performance.now();
    vi.advanceTimersByTime(5_000);
    expect(silences.length).toBe(1);
    const afterMs = (silences[0] ?? 0) - receivedAtMs;
    expect(afterMs).toBeGreaterThanOrEqual(400);
    expect(afterMs).toBeLessThanOrEqual(600);
  });

  it.each([
    ['that does not read cannot detect silence', { isReading: () => false }],
    ['without a timeout does not check', { timeoutMs: 0 }],
  ])('a side %s', (_what, changes) => {
    const { silences, tokens } = started(changes);
    vi.advanceTimersByTime(60_000);
    expect(silences).toEqual([]);
    expect(tokens.length).toBe(601);
  });

  it('sends three heartbeats within the timeout of the peer, but respects the minimum interval', () => {
    expect(sentIn(1_000, { peerTimeoutMs: 150 })).toBe(1 + 20);
    expect(sentIn(1_000, { peerTimeoutMs: 60_000 })).toBe(1 + 10);
    expect(sentIn(1_000, { peerTimeoutMs: 1 })).toBe(1 + 50);
  });

  it('measures only with the answer to the latest heartbeat', () => {
    const { heartbeat } = started();
    vi.advanceTimersByTime(40);
    heartbeat.answered(1);
    expect(heartbeat.roundTripTimeMs).toBe(40);
    vi.advanceTimersByTime(60 + 100);
    heartbeat.answered(2); // 3 was already sent
    heartbeat.answered(1);
    heartbeat.answered(99);
    expect(heartbeat.roundTripTimeMs).toBe(40);
    vi.advanceTimersByTime(80);
    heartbeat.answered(3);
    heartbeat.answered(3);
    expect(heartbeat.roundTripTimeMs).toBe(45);
  });
});

function sentIn(durationMs: number, changes: Partial<HeartbeatOptions>): number {
  const { tokens, heartbeat } = started({ timeoutMs: 0, ...changes });
  vi.advanceTimersByTime(durationMs);
  heartbeat.stop();
  return tokens.length;
}
