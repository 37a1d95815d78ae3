import { VirtualClock, VirtualHost } from '@rserpool/virtual-network';
import { expect, test } from 'vitest';
import { CallerClock } from '../src/server/caller-clock.ts';
import { StallWatch } from '../src/server/stall-watch.ts';

/** A server that has had one call. A stall advances its clock while no timer expires. */
function newServer() {
  const time = new VirtualClock(1);
  const timers = new VirtualHost(time, 'server');
  let stalledMs = 0;
  const nowMs = (): number => time.nowMs + stalledMs;
  const stalls = new StallWatch({
    nowMs,
    setTimer: (delayMs, onExpiry) => timers.setTimer(delayMs, onExpiry),
    randomUint32: () => 0,
    log: () => undefined,
  });
  const clock = new CallerClock(stalls);
  /** How long the server believes that a call has waited, whose stamp is so far behind. */
  const ageOf = (behindMs: number): number => nowMs() - clock.sentAtMs(7_000 + nowMs() - behindMs, nowMs());
  ageOf(0);
  return { time, stalls, clock, ageOf, stall: (ms: number) => void (stalledMs += ms) };
}

test.each([30, 400, 4_000, 45_000, 3_600_000])(
  'no call is late after its client has slept %i ms',
  (sleptMs) => {
    const { time, ageOf } = newServer();
    time.runFor(sleptMs);
    for (let call = 0; call < 10; call++) {
      expect(ageOf(sleptMs)).toBe(0);
      time.runFor(10);
    }
  },
);

test('a call that waits while the server is blocked keeps its age, and so does the backlog behind it', () => {
  const { time, ageOf, stall } = newServer();
  stall(2_000);
  expect(ageOf(1_900)).toBe(1_900);
  for (let behindMs = 2_000; behindMs < 5_000; behindMs += 100) {
    stall(100);
    time.runFor(50);
    expect(ageOf(behindMs)).toBe(behindMs);
  }
});

test('calls keep their age while the server does not read because others wait', () => {
  const { time, clock, ageOf } = newServer();
  time.runFor(3_000);
  clock.onHeldUp(3_000);
  expect(ageOf(2_900)).toBe(2_900);
});

test('a server that is always blocked counts only its last stalls against a client that has slept', () => {
  const { time, ageOf, stall } = newServer();
  for (let turn = 0; turn < 100; turn++) {
    stall(100);
    time.runFor(50);
  }
  expect(ageOf(15_000)).toBe(300);
});

test("after the server's clock has jumped, a steady client is served within a third of a second", () => {
  const { time, ageOf, stall } = newServer();
  stall(20_000);
  for (let call = 0; call < 33; call++) {
    ageOf(20_000);
    time.runFor(10);
  }
  time.runFor(20);
  expect(ageOf(20_000)).toBe(0);
});

test("the client's clock jumps ahead, or the server's stands still", () => {
  const { ageOf, stall } = newServer();
  expect(ageOf(-20_000)).toBe(0);
  stall(2_000);
  expect(ageOf(-20_000 + 1_500)).toBe(1_500);
});

test('the watch ends a minute after the last call, and with the last connection', () => {
  const { time, stalls, clock, ageOf } = newServer();
  time.runUntilIdle();
  expect(time.nowMs).toBe(60_000);
  ageOf(0);
  clock.stop();
  const { looks } = stalls;
  time.runFor(1_000);
  expect(stalls.looks).toBe(looks);
});
