// A run over time: totals hide what a failure does, and how long the pool takes to recover.
import { colours, drawSvg } from './drawing.ts';
import type { LoggedRequest } from './request-log.ts';
import type { TimedEvent } from './scenario.ts';

/** One step of time of one run. */
export interface Step {
  /** Its middle. */
  readonly timeMs: number;
  readonly arrivedPerSecond: number;
  readonly completedPerSecond: number;
  /** The mean of the requests that arrived in it and were completed; NaN without any. */
  readonly handlingTimeMs: number;
  /** The most requests at one time that had arrived, and not yet ended. A sample would miss a backlog that is shorter than a step. */
  readonly open: number;
  /** Requests that ended in it as failed or refused, or after a failover. */
  readonly harmedPerSecond: number;
}

export interface Timeline {
  readonly name: string;
  readonly steps: readonly Step[];
  readonly events: readonly TimedEvent[];
}

const mostSteps = 150;
/** With fewer requests in a step, chance hides a dip. */
const requestsPerStep = 25;

/** Round lengths, so that an event at a round time falls between two steps. */
const stepsMs = [
  1, 2, 5, 10, 20, 50, 100, 200, 500, 1e3, 2e3, 5e3, 1e4, 2e4, 3e4, 6e4, 12e4, 3e5, 6e5, 18e5, 36e5,
];

/** Steps that cover the time from 0 to `untilMs`. @param requests in the order of their arrival */
export function stepsOf(requests: readonly LoggedRequest[], untilMs: number): Step[] {
  const shortestMs = untilMs / Math.max(1, Math.min(mostSteps, requests.length / requestsPerStep));
  const stepMs = stepsMs.find((ms) => ms >= shortestMs) ?? shortestMs;
  const count = Math.max(1, Math.round(untilMs / stepMs));
  const sums = Array.from({ length: count }, () => ({
    arrived: 0,
    ended: 0,
    mostOpen: 0,
    completed: 0,
    harmed: 0,
    timed: 0,
    totalMs: 0,
  }));
  const sumsAt = (ms: number) => sums[Math.min(count - 1, Math.floor(ms / stepMs))];
  let open = 0;
  const endsMs = Float64Array.from(requests, ({ endMs }) => endMs).sort(); // NaN comes last
  let gone = 0;
  for (const [index, { arrivalMs, endMs, outcome, failovers }] of requests.entries()) {
    const [first, last] = [sumsAt(arrivalMs), sumsAt(endMs)];
    if (first === undefined)
      open++; // it came in the warm-up
    else first.arrived++;
    while ((endsMs[gone] ?? NaN) <= arrivalMs) gone++;
    if (first !== undefined) first.mostOpen = Math.max(first.mostOpen, index + 1 - gone);
    if (last === undefined) continue;
    last.ended++;
    if (outcome !== 'completed' || failovers > 0) last.harmed++;
    if (outcome === 'completed') last.completed++;
    if (outcome !== 'completed' || first === undefined) continue;
    first.timed++;
    first.totalMs += endMs - arrivalMs;
  }
  return sums.map(({ arrived, ended, mostOpen, completed, harmed, timed, totalMs }, index) => {
    const inherited = open;
    open += arrived - ended;
    const lengthMs = index < count - 1 ? stepMs : untilMs - index * stepMs;
    return {
      timeMs: index * stepMs + lengthMs / 2,
      arrivedPerSecond: (1_000 * arrived) / lengthMs,
      completedPerSecond: (1_000 * completed) / lengthMs,
      harmedPerSecond: (1_000 * harmed) / lengthMs,
      handlingTimeMs: totalMs / timed,
      open: Math.max(inherited, mostOpen),
    };
  });
}

const panels = {
  completedPerSecond: 'completed per second',
  open: ['waiting or in work,', 'at the peak'],
  handlingTime: ['mean handling time (s),', 'by arrival'],
  harmedPerSecond: ['failed, refused or moved,', 'per second'],
};

/** Panels above each other, with a line for each run and a rule at each event. */
export function drawTimelines(title: string, timelines: readonly Timeline[]): Promise<string> {
  const untilMs = Math.max(
    ...timelines.map(({ steps }) => (steps[0]?.timeMs ?? 0) + (steps.at(-1)?.timeMs ?? 0)),
  );
  const [unit, unitMs] =
    untilMs > 10_800_000 ? ['h', 3_600_000] : untilMs > 600_000 ? ['min', 60_000] : ['s', 1_000];
  const values = timelines.flatMap(({ name, steps }) =>
    steps.map((step) => ({
      ...step,
      name,
      time: step.timeMs / unitMs,
      handlingTime: step.handlingTimeMs / 1_000,
    })),
  );
  const events = timelines.flatMap((timeline) =>
    timeline.events.flatMap(({ atMs, action, elements }) =>
      atMs < 0 ? [] : [[atMs, { time: atMs / unitMs, text: `${action} ${elements}` }] as const],
    ),
  );
  const rules = { values: [...new Map(events).values()] };
  const scale = { domain: [0, untilMs / unitMs], nice: false };
  const x = { field: 'time', type: 'quantitative', title: `time (${unit})`, scale } as const;
  const color = {
    field: 'name',
    type: 'nominal',
    title: null,
    scale: { domain: timelines.map(({ name }) => name), range: colours },
  } as const;
  const arrivals = {
    transform: [{ filter: { field: 'name', equal: timelines[0]?.name ?? '' } }],
    mark: { type: 'area', color: '#dddddd' } as const,
    encoding: {
      x,
      y: { field: 'arrivedPerSecond', type: 'quantitative', title: panels.completedPerSecond },
    } as const,
  };
  const labels = {
    data: rules,
    mark: { type: 'text', align: 'left', baseline: 'bottom', dy: -2 } as const,
    encoding: { x, y: { value: 0 }, text: { field: 'text' } },
  };
  return drawSvg({
    title: {
      text: title,
      subtitle: 'The run with seed 1; grey: arrivals per second',
      anchor: 'start',
      offset: 12,
    },
    background: 'white',
    data: { values },
    vconcat: Object.entries(panels).map(([field, axisTitle], index) => ({
      width: 720,
      height: 140,
      layer: [
        ...(index === 0 ? [arrivals, labels] : []),
        { data: rules, mark: { type: 'rule', strokeDash: [4, 3] }, encoding: { x } },
        {
          // A step between idle ones has no line.
          mark: { type: 'line', strokeWidth: 1.5, point: { size: 10 } },
          encoding: { x, color, y: { field, type: 'quantitative', title: axisTitle } },
        },
      ],
    })),
    config: { aria: false, font: 'sans-serif', legend: { labelLimit: 400 } },
  });
}
