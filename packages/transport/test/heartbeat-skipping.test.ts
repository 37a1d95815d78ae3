import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Heartbeat } from '../src/tcp/heartbeat.ts';
import { SharedIntervals } from '../src/tcp/shared-intervals.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const timeoutMs = 1_200;

/** One end of a simulated connection. */
class Side {
  readonly #intervals = new SharedIntervals();
  readonly heartbeat = new Heartbeat(this.#intervals);
  readonly intervalMs: number;
  maySkip = false;
  isFrozen = false;
  /** The time that its frames take to reach the peer. */
  delayMs = 0;
  sentHeartbeats = 0;
  lostPeerAtMs: number | undefined;

  constructor(intervalMs: number) {
    this.intervalMs = intervalMs;
    this.#intervals.start(intervalMs, () => undefined); // an older connection, which sets the phase of the timer
  }

  start(peer: Side): void {
    this.heartbeat.start({
      intervalMs: this.intervalMs,
      timeoutMs,
      peerTimeoutMs: timeoutMs,
      isReading: () => !this.isFrozen,
      maySkip: () => this.maySkip,
      sendHeartbeat: (token) => {
        this.sentHeartbeats += 1;
        this.#transmit(peer, () => {
          peer.#transmit(this, () => this.heartbeat.answered(token));
          peer.heartbeat.receivedHeartbeat();
        });
      },
      onSilence: () => {
        this.heartbeat.stop();
        this.lostPeerAtMs = performance.now();
      },
    });
  }

  #transmit(peer: Side, handle: () => void): void {
    if (this.isFrozen) return;
    const arrive = (): void => {
      peer.heartbeat.received();
      handle();
    };
    if (this.delayMs === 0) arrive();
    else setTimeout(arrive, this.delayMs);
  }
}

/** The server has an interval of 100 ms, and its timer runs `phaseMs` after the client's. Returns 1,000 ms after the client's timer began. */
function connected(clientIntervalMs = 100, phaseMs = 30): { client: Side; server: Side } {
  vi.clearAllTimers();
  const client = new Side(clientIntervalMs);
  vi.advanceTimersByTime(phaseMs);
  const server = new Side(100);
  server.maySkip = true;
  client.start(server);
  server.start(client);
  vi.advanceTimersByTime(1_000 - phaseMs);
  return { client, server };
}

function heartbeatsIn(durationMs: number, side: Side): number {
  const before = side.sentHeartbeats;
  vi.advanceTimersByTime(durationMs);
  return side.sentHeartbeats - before;
}

describe('a side that may skip heartbeats', () => {
  it.each([40, 100])('sends one in eight if the peer sends one every %i ms', (intervalMs) => {
    const { client, server } = connected(intervalMs);
    expect(heartbeatsIn(8_000, server)).toBe(10);
    expect(heartbeatsIn(8_000, client)).toBe(8_000 / intervalMs);
  });

  it('sends all if the peer is slower', () => {
    expect(heartbeatsIn(8_000, connected(150).server)).toBe(80);
  });

  it('sends all again when it may no longer skip', () => {
    const { server } = connected();
    server.maySkip = false;
    expect(heartbeatsIn(8_000, server)).toBe(80);
  });

  it('considers the peer overdue only an interval after a heartbeat that was really sent', () => {
    const { client, server } = connected();
    client.isFrozen = true;
    expect(heartbeatsIn(229, server)).toBe(1);
    expect(server.heartbeat.isOverdue).toBe(false);
    vi.advanceTimersByTime(1);
    expect(server.heartbeat.isOverdue).toBe(true);
  });

  it.each(['received', 'stop'] as const)(
    'reports no silence after %s() in the last millisecond',
    (method) => {
      const { client, server } = connected();
      client.isFrozen = true;
      vi.advanceTimersByTime(timeoutMs + 99);
      server.heartbeat[method]();
      vi.advanceTimersByTime(timeoutMs);
      expect(server.lostPeerAtMs).toBeUndefined();
    },
  );

  it('follows a change of the round-trip time at most eight intervals behind the peer', () => {
    const { client, server } = connected();
    client.delayMs = server.delayMs = 10;
    vi.advanceTimersByTime(2_400);
    const ofClientMs = client.heartbeat.roundTripTimeMs ?? NaN;
    expect(ofClientMs).toBeCloseTo(19, 0);
    vi.advanceTimersByTime(800);
    expect(server.heartbeat.roundTripTimeMs).toBeGreaterThanOrEqual(ofClientMs);
    expect(server.heartbeat.roundTripTimeMs).toBeLessThanOrEqual(20);
  });
});

describe.each([40, 100, 150, 400])('with a heartbeat from the client every %i ms', (intervalMs) => {
  it.each([
    ['client', 'server'],
    ['server', 'client'],
  ] as const)('a frozen %s is lost after the timeout and at most one interval', (frozen, watching) => {
    for (const phaseMs of [0, 1, 50, 99]) {
      for (const waitMs of [0, 1, 49, 51, 99, 149, 199, 701]) {
        const sides = connected(intervalMs, phaseMs);
        vi.advanceTimersByTime(waitMs);
        sides[frozen].isFrozen = true;
        const frozenAtMs = performance.now();
        vi.advanceTimersByTime(2 * timeoutMs);
        const afterMs = (sides[watching].lostPeerAtMs ?? Infinity) - frozenAtMs;
        expect(afterMs).toBeGreaterThanOrEqual(timeoutMs);
        expect(afterMs).toBeLessThanOrEqual(timeoutMs + sides[watching].intervalMs);
      }
    }
  });
});
