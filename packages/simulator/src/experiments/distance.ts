import { vary, withLabels } from '../experiment.ts';
import type { Experiment, Margins, Parameter, Place, Reading } from '../experiment.ts';
import { above, alike, below, claim, falling, near, rising } from '../margins.ts';
import { headStartsMs } from '../scenario.ts';
import type { Scenario, TimedEvent } from '../scenario.ts';
import { pairs } from './vanishing-elements.ts';

// T. Dreibholz, E. P. Rathgeb: "On Improving the Performance of Reliable Server Pooling Systems for Distance-Sensitive Distributed Applications", KiVS 2007.

/** Three LANs in a chain, each with a registrar. */
const threeLans = {
  policy: 'least-used-dpf',
  calculationsPerRequest: 1e6,
  elements: [10, 10, 10],
} satisfies Partial<Scenario>;
const measuredMs = 900_000;

/** In units of 0.00001 load per ms. An element takes 100 requests, so a penalty of 1 decides only between equally loaded elements. */
const penaltyOf = (penalties: readonly number[]): Parameter =>
  vary('penalty', 'distance penalty factor, DPF (10⁻⁵ per ms)', penalties, (penalty) => ({
    loadPerDistanceMs: penalty / 1e5,
  }));
const penalties = [0, 1];
/** Without a penalty, the policy is plain least used. */
const luOrLuDpf = withLabels({ ...penaltyOf(penalties), title: 'policy' }, { 0: 'LU', 1: 'LU-DPF' });

const delaysMs = [0, 50, 100, 175, 250, 375, 500];
const ratios = [1, 3, 10];

function isAllWorkDone({ workDone }: Reading, curves: readonly Place[], delays: readonly number[]): Margins {
  return curves.map((curve) => delays.map((delay) => near(workDone(...curve, delay), 100, 3)));
}

export const wanDelay: Experiment = {
  name: 'wan-delay',
  figure: 'KiVS 2007, figure 4 (left)',
  title: 'Distance between the LANs',
  plotTitle: 'LU and LU-DPF by WAN delay',
  about:
    'Three LANs in a chain have ten elements each. Requests take a second on an idle element. A distance penalty makes registrars prefer near elements.',
  scenario: { ...threeLans, measuredMs },
  x: vary('wanDelayMs', 'WAN delay (ms)', delaysMs, (wanDelayMs) => ({ wanDelayMs })),
  curves: [
    vary('usersPerElement', 'clients per server (PU:PE ratio)', ratios, (ratio) => ({
      users: [10 * ratio, 10 * ratio, 10 * ratio],
    })),
    luOrLuDpf,
  ],
  panels: [{ measure: 'speed', range: [0, 90] }],
  repetitions: 6,
  statements: [
    claim(
      'The more users share the same load, the faster requests are handled, even without any WAN delay.',
      ({ speed }) =>
        penalties.map((penalty) =>
          delaysMs.map((delay) => rising(ratios.map((ratio) => speed(ratio, penalty, delay)))),
        ),
    ),
    claim('Without a distance penalty, a longer WAN delay slows requests down.', ({ speed }) =>
      ratios.map((ratio) => falling(delaysMs.map((delay) => speed(ratio, 0, delay)))),
    ),
    claim('With a small penalty, the WAN delay hardly matters.', ({ speed }) =>
      ratios.map((ratio) => above(speed(ratio, 1, 500), 0.9 * speed(ratio, 1, 0))),
    ),
    claim('The penalty helps everywhere, and the more the longer the delay is.', ({ speed }) =>
      ratios.map((ratio) =>
        rising([0, ...delaysMs.map((delay) => speed(ratio, 1, delay) - speed(ratio, 0, delay))], 2),
      ),
    ),
    claim(
      'The utilization does not depend on the WAN delay.',
      (reading) => isAllWorkDone(reading, pairs(ratios, penalties), delaysMs),
      {
        difference:
          'It is true except for a single user per element, without the penalty and with 250 ms or more. Such a user handles requests more slowly than it gets new ones. The simulator of the papers shows the same.',
        exception: (reading) => [
          isAllWorkDone(reading, pairs(ratios, penalties).slice(1), delaysMs),
          isAllWorkDone(reading, [[1, 0]], delaysMs.slice(0, 4)),
          below(reading.workDone(1, 0, 500), 97),
        ],
      },
    ),
  ],
};

const sizes = [0.1, 0.25, 0.5, 1, 1.5, 2, 3.25, 5];
const sizeDelaysMs = [75, 150, 300];

export const requestSize: Experiment = {
  name: 'request-size',
  figure: 'KiVS 2007, figure 4 (right)',
  title: 'Size of requests',
  plotTitle: 'LU and LU-DPF by request size',
  about:
    'The same three LANs with three users for each element. Short requests suffer most from a distant element.',
  scenario: { ...threeLans, users: [30, 30, 30] },
  x: vary('requestS', 'request size / server capacity (s)', sizes, (size, given) => ({
    calculationsPerRequest: size * 1e6,
    // Short requests need no more of them than those of a second.
    warmUpMs: given.warmUpMs ?? headStartsMs + 300_000 * Math.min(size, 1),
    measuredMs: given.measuredMs ?? measuredMs * Math.min(size, 1),
  })),
  curves: [vary('wanDelayMs', 'WAN delay (ms)', sizeDelaysMs, (wanDelayMs) => ({ wanDelayMs })), luOrLuDpf],
  panels: [{ measure: 'speed', range: [0, 90] }],
  repetitions: 6,
  statements: [
    claim(
      'For requests of 0.1 s and a WAN delay of 300 ms, speed is 48 % with the penalty, and almost 0 % without.',
      ({ speed }) => [near(speed(300, 1, 0.1), 48, 5), below(speed(300, 0, 0.1), 1)],
    ),
    claim(
      'Without the penalty, a longer WAN delay slows requests of every size down, and short ones most.',
      ({ speed }) => [
        sizes.map((size) => falling(sizeDelaysMs.map((delay) => speed(delay, 0, size)))),
        sizeDelaysMs.map((delay) => rising(sizes.map((size) => speed(delay, 0, size)))),
      ],
    ),
    claim('With the penalty, speed hardly depends on the WAN delay.', ({ speed }) =>
      sizes.map((size) =>
        alike(
          sizeDelaysMs.map((delay) => speed(delay, 1, size)),
          5,
        ),
      ),
    ),
    claim(
      'Even with the penalty, short requests are slower, because of the delay within the LAN.',
      ({ speed }) =>
        sizeDelaysMs.map((delay) =>
          rising(
            sizes.map((size) => speed(delay, 1, size)),
            2,
          ),
        ),
    ),
    claim('The penalty helps at every point.', ({ speed }) =>
      sizes.map((size) => sizeDelaysMs.map((delay) => above(speed(delay, 1, size), speed(delay, 0, size)))),
    ),
  ],
};

const strengths = [0, 1, 2, 3, 5, 10, 15, 20];
const layouts = { 100: [12, 12, 12], 75: [9, 14, 13], 50: [6, 15, 15], 25: [3, 17, 16] };
const shares = [100, 75, 50, 25] as const;

export const disaster: Experiment = {
  name: 'disaster',
  figure: 'KiVS 2007, figure 5',
  title: 'Elements of one LAN have moved to the others',
  plotTitle: 'Choosing the distance penalty factor for a disaster in one LAN',
  about:
    'A disaster leaves only a share of the twelve elements of one LAN. The other two LANs, 150 ms away from their neighbours, get as many new ones. How strong should the penalty for distant elements be?',
  scenario: { ...threeLans, users: [36, 36, 36], wanDelayMs: 150, measuredMs },
  x: penaltyOf(strengths),
  curves: [
    vary('percentLeft', 'servers left in that LAN (%)', shares, (share) => ({ elements: layouts[share] })),
  ],
  panels: [{ measure: 'speed', range: [30, 80] }],
  repetitions: 6,
  statements: [
    claim('The penalty does not change the utilization.', ({ workDone }) =>
      pairs(shares, strengths).map((place) => near(workDone(...place), 100, 3)),
    ),
    claim('Even a small penalty makes requests much faster.', ({ speed }) =>
      shares.map((share) => above(speed(share, 1), speed(share, 0) + 10)),
    ),
    claim('Where all elements are left, a stronger penalty changes nothing.', ({ speed }) =>
      alike(
        strengths.slice(1).map((penalty) => speed(100, penalty)),
        3,
      ),
    ),
    claim('Where elements have moved, a strong penalty slows requests down again.', ({ speed }) =>
      shares.slice(1).map((share) => below(speed(share, 20), speed(share, 1) - 5)),
    ),
    claim('Where half of the elements or fewer are left, a penalty of 15 is worse than none.', ({ speed }) =>
      [50, 25].map((share) => below(speed(share, 15), speed(share, 0))),
    ),
    claim('A penalty slightly above 0 is the right setting everywhere.', ({ speed }) =>
      shares.map((share) => strengths.map((penalty) => above(speed(share, 1), speed(share, penalty) - 1.5))),
    ),
  ],
};

const [europe, america, asia] = [0, 1, 2];

/** The phases of table 1: what begins each, the minutes that count, and its seconds without and with the penalty. */
const phases = {
  normal: { events: [], minutes: 13, seconds: [2.63, 2.17] },
  failure: { events: [{ action: 'stop', elements: 2, lan: asia }], minutes: 13, seconds: [2.78, 2.55] },
  backup: {
    events: [europe, america].map((lan) => ({ action: 'start', elements: 1, lan })),
    minutes: 14,
    seconds: [2.71, 2.54],
  },
  resolved: { events: [{ action: 'start', elements: 2, lan: asia }], minutes: 3, seconds: [2.55, 2.35] },
  'normal again': {
    events: [europe, america].map((lan) => ({ action: 'stop', elements: 1, lan })),
    minutes: 13,
    seconds: [2.47, 2.08],
  },
} satisfies Record<string, { events: Omit<TimedEvent, 'atMs'>[]; minutes: number; seconds: number[] }>;
type Phase = keyof typeof phases;
const phaseNames = Object.keys(phases) as Phase[];

/** As in the paper, measuring begins a minute after the change. Earlier changes follow each other before that. */
function eventsBefore(phase: Phase): TimedEvent[] {
  const past = phaseNames.slice(0, phaseNames.indexOf(phase) + 1);
  return past.flatMap((name, index) =>
    phases[name].events.map((event) => ({ ...event, atMs: (index - past.length) * 60_000 })),
  );
}

function savedPercent({ handlingTime }: Reading, phase: Phase): number {
  return 100 * (1 - handlingTime(1, phase) / handlingTime(0, phase));
}

export const planetLab: Experiment = {
  name: 'planetlab',
  figure: 'KiVS 2007, table 1',
  title: 'A failure on another continent',
  plotTitle: 'LU and LU-DPF during a failure in Asia',
  about:
    'The paper measured this in the Internet, with five elements and fifteen users in Europe, America and Asia each: two Asian elements fail, one more starts in Europe and one in America, the Asian ones come back, and the spares stop. We simulate it with 112 ms from continent to continent.',
  scenario: {
    ...threeLans,
    elements: [5, 5, 5],
    users: [15, 15, 15],
    targetUtilization: 0.4, // each user has a request every 7.5 s
    wanDelayMs: 112,
    distanceStepMs: 75,
  },
  x: vary('phase', 'phase', phaseNames, (phase, given) => ({
    events: eventsBefore(phase),
    measuredMs: given.measuredMs ?? phases[phase].minutes * 60_000,
  })),
  curves: [luOrLuDpf],
  panels: [
    {
      measure: 'handlingTime',
      range: [0, 3],
      published: ([penalty, phase]) =>
        Object.entries(phases).find(([name]) => name === phase)?.[1].seconds[Number(penalty)],
    },
  ],
  repetitions: 22,
  statements: [
    claim('Requests are handled faster with the penalty, in every phase.', (reading) =>
      phaseNames.map((phase) => above(savedPercent(reading, phase), 0)),
    ),
    claim(
      'The penalty saves 16 to 18 % of the time in normal operation, and 6 to 9 % in the other phases.',
      (reading) =>
        phaseNames.map((phase) =>
          near(savedPercent(reading, phase), phase.startsWith('normal') ? 17 : 7.5, 2.5),
        ),
      {
        difference:
          'Here it saves 15 to 30 % in every phase, and requests take less than 2 s with either setting. In the Internet they took longer, which the delays that the paper names do not explain.',
        exception: (reading) =>
          phaseNames.map((phase) => [
            near(savedPercent(reading, phase), 22.5, 7.5),
            below(reading.handlingTime(0, phase), 2),
          ]),
      },
    ),
    claim(
      'Just after the failure is resolved, requests take longer than in normal operation, although there are more elements (with the penalty).',
      ({ handlingTime }) => above(handlingTime(1, 'resolved'), 1.04 * handlingTime(1, 'normal')),
      {
        difference:
          'The paper found 8 % more, because spare capacity attracted requests from Asia. Here they take no longer than in normal operation.',
        exception: ({ handlingTime }) =>
          near(handlingTime(1, 'resolved') / handlingTime(1, 'normal'), 0.95, 0.05),
      },
    ),
  ],
};
