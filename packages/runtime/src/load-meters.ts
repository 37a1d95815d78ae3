import { cpus } from 'node:os';
import { performance } from 'node:perf_hooks';

/**
 * @returns a function that tells for which part of the time since its last call the event loop was busy. If others use the machine, that
 * is more than the processor time of this process.
 */
export function eventLoopMeter(): () => number {
  let before = performance.eventLoopUtilization();
  return () => {
    const now = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(now, before);
    before = now;
    return utilization;
  };
}

/** @returns a function that tells which part of this machine's processors was busy since its last call */
export function processorMeter(): () => number {
  let before = processorTimes();
  return () => {
    const now = processorTimes();
    const load = (now.busy - before.busy) / Math.max(1, now.all - before.all);
    before = now;
    return load;
  };
}

/** Of all processors, in milliseconds. Work of low priority gives way to a server, so it does not count as busy. */
function processorTimes(): { readonly busy: number; readonly all: number } {
  let [busy, all] = [0, 0];
  for (const { times } of cpus()) {
    const { idle, nice, ...others } = times;
    const used = Object.values(others).reduce((sum, time) => sum + time, 0);
    busy += used;
    all += used + idle + nice;
  }
  return { busy, all };
}
