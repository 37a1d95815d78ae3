export type Times = Readonly<Record<'takeoverMs' | 'cutOffMs' | 'startMs', number>>;

export const defaultTakeoverMs = 300;

/** After `cutOffMs` without a word from anybody, a dispatcher is cut off itself. It waits `startMs` for another one at the start. */
export function timesFor(takeoverMs = defaultTakeoverMs): Times {
  return { takeoverMs, cutOffMs: takeoverMs + 200, startMs: 2 * takeoverMs + 400 };
}
