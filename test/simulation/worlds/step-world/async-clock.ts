import { setImmediate as promisesSettled } from 'node:timers/promises';
import type { Host, Timer } from '@rserpool/pool-engine';
import { theWorld } from '@rserpool/virtual-network';
import type { VirtualClock } from '@rserpool/virtual-network';

/**
 * Runs a clock for code with promises, which settle after each event. The library's client has no host, so the global timers and
 * clocks are virtual meanwhile. A process can therefore run only one such clock at a time.
 * @param wallClockMs for `Date.now`
 * @param ownsProcess false inside a test runner, which sets real timers of its own
 * @returns false if the time is over first
 */
export async function runUntil(
  clock: VirtualClock,
  holds: () => boolean,
  limitMs: number,
  wallClockMs: () => number,
  ownsProcess = true,
): Promise<boolean> {
  const real = { setTimeout, clearTimeout, setImmediate };
  const endMs = clock.nowMs + limitMs;
  // Promises belong to the process whose event has settled them, and their timers freeze and die with it.
  let running = theWorld;
  const setTimer = (act: () => void, delayMs = 0): Timer & { refresh(): void } => {
    const owner = running;
    const onExpiry = (): void => {
      running = owner;
      act();
    };
    let timer = clock.setTimer(delayMs, onExpiry, owner);
    return {
      cancel: () => timer.cancel(),
      refresh() {
        timer.cancel();
        timer = clock.setTimer(delayMs, onExpiry, owner);
      },
    };
  };
  clock.afterEvent = (owner) => (running = owner);
  const realDateNow = Date.now;
  Date.now = () => Math.floor(wallClockMs());
  performance.now = () => clock.nowMs;
  Object.assign(globalThis, {
    setTimeout: setTimer,
    setImmediate: setTimer,
    clearTimeout: (timer?: Timer) => timer?.cancel(),
  });
  const timersBefore = realTimers();
  try {
    while (!holds()) {
      const { eventsRun } = clock;
      if (!clock.runUntil(() => clock.eventsRun > eventsRun, endMs - clock.nowMs)) return false;
      await promisesSettled();
      if (ownsProcess && realTimers() > timersBefore)
        throw new Error('a real timer was set, so runs of one seed can differ');
    }
    return true;
  } finally {
    Object.assign(globalThis, real);
    Date.now = realDateNow;
    Reflect.deleteProperty(performance, 'now');
  }
}

function realTimers(): number {
  return process.getActiveResourcesInfo().filter((kind) => kind === 'Timeout').length;
}

export function sleep(host: Pick<Host, 'setTimer'>, delayMs: number): Promise<void> {
  return new Promise((resolve) => host.setTimer(delayMs, resolve));
}
