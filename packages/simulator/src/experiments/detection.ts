import { vary, withLabels } from '../experiment.ts';
import type { Experiment, Margins, Place, Reading } from '../experiment.ts';
import { above, alike, below, claim, falling, near, rising } from '../margins.ts';
import { sum } from '../scenario.ts';
import { areRanked, pairs, policies, policy, vanishing } from './vanishing-elements.ts';

// How failures are detected: chapter 5.1 of the IJAIT paper.

const uptimes = [0.1, 0.25, 0.5, 1, 1.5, 2, 2.5, 3.75, 5];
const delaysMs = [0, 10, 50];

export const dynamicPools: Experiment = {
  name: 'dynamic-pools',
  figure: 'IJAIT 2009, figure 7; ICDS 2008, figure 4',
  title: 'Elements that come and go',
  plotTitle: 'Dynamic pools',
  about:
    'Every element shuts down after a while, hands its sessions over, and comes back at once as a new one. A request takes 10 s on an idle element, which is the unit of the uptime.',
  scenario: {},
  x: vary('uptime', 'server MTBF / request duration', uptimes, (requests) => ({
    meanUptimeMs: requests * 10_000,
  })),
  curves: [policy, vary('lanDelayMs', 'network delay (ms)', delaysMs, (lanDelayMs) => ({ lanDelayMs }))],
  panels: [
    { measure: 'utilization', range: [40, 65] },
    { measure: 'speed', range: [0, 90] },
  ],
  repetitions: 6,
  statements: [
    claim(
      'Short uptimes are critical only if there is network delay, and only when they are very short (least used).',
      ({ speed }) => [
        alike(
          uptimes.map((uptime) => speed('least-used', 0, uptime)),
          5,
        ),
        below(speed('least-used', 50, 0.1), 10),
        above(speed('least-used', 50, 2), 75),
      ],
    ),
    claim('Least used is the best policy everywhere.', ({ speed }) =>
      pairs(delaysMs, uptimes).map((place) =>
        policies.slice(1).map((name) => above(speed('least-used', ...place), speed(name, ...place))),
      ),
    ),
    claim(
      'The shorter the uptimes, the more round robin resembles random: no list stays the same for a whole round.',
      ({ speed }) =>
        delaysMs.map((delay) => {
          const lead = (uptime: number): number =>
            speed('round-robin', delay, uptime) - speed('random', delay, uptime);
          return [above(lead(5), 5), near(lead(0.1), 0, lead(5) / 2)];
        }),
    ),
    claim(
      'Except for extremely short uptimes, the utilization stays at the 60 % that requests ask for.',
      ({ utilization }) =>
        pairs(delaysMs, uptimes.slice(2)).map((place) =>
          policies.map((name) => near(utilization(name, ...place), 60, 3)),
        ),
    ),
  ],
};

const shares = [0, 12.5, 25, 37.5, 50, 62.5, 75, 87.5, 100];
const intervalsS = [1, 10, 100];

/** @param places each a policy and a share */
function isUtilizationAlike({ workDone }: Reading, places: readonly Place[]): Margins {
  return places.map(([name = '', share = 0]) =>
    alike(
      intervalsS.map((interval) => workDone(name, interval, share)),
      5,
    ),
  );
}

export const cleanShutdowns: Experiment = {
  name: 'clean-shutdowns',
  figure: 'IJAIT 2009, figure 8; ICDS 2008, figure 5',
  title: 'Elements that vanish, and elements that leave gracefully',
  plotTitle: 'Clean shutdowns and crashes',
  about:
    'Elements run for 50 s on average. Some hand their sessions over when they leave. The others vanish: their users notice that by keep-alives, and lose the work since the last state cookie.',
  scenario: vanishing,
  x: vary('cleanPercent', 'clean shutdowns (%)', shares, (percent) => ({ cleanShutdowns: percent / 100 })),
  curves: [
    policy,
    vary('sessionKeepAliveS', 'session keep-alive interval (s)', intervalsS, (seconds) => ({
      sessionKeepAliveMs: 1_000 * seconds,
    })),
  ],
  panels: [
    { measure: 'utilization', range: [60, 87] },
    { measure: 'speed', range: [0, 90] },
  ],
  repetitions: 10,
  statements: [
    claim(
      'The fewer elements leave gracefully, the higher is the utilization, because work is done again, and the slower are requests.',
      ({ speed, workDone }) =>
        pairs(policies, intervalsS).map((curve) => [
          rising(
            shares.map((share) => speed(...curve, share)),
            2,
          ),
          falling(
            shares.map((share) => workDone(...curve, share)),
            2,
          ),
        ]),
    ),
    claim(
      'This effect on the utilization is smallest for least used, and largest for random.',
      ({ workDone }) =>
        rising(
          policies.map((name) => workDone(name, 1, 0) - workDone(name, 1, 100)),
          0,
        ),
    ),
    claim(
      'The utilization hardly depends on the session keep-alive interval: a user that waits uses no element.',
      (reading) => isUtilizationAlike(reading, pairs(policies, shares)),
      {
        difference:
          'It is true of least used, and of the others while most elements leave gracefully. Otherwise lost work overloads them, and users that notice failures late ask for less. The simulator of the papers shows the same.',
        exception: (reading) => [
          isUtilizationAlike(reading, [
            ...pairs(['least-used'], shares),
            ...pairs(policies, shares.slice(-3)),
          ]),
          below(reading.workDone('random', 100, 0), reading.workDone('random', 1, 0)),
        ],
      },
    ),
    claim('The speed depends on it very much, except where all elements leave gracefully.', ({ speed }) =>
      policies.map((name) => {
        const total = (interval: number): number =>
          sum(shares.slice(0, -1).map((share) => speed(name, interval, share)));
        return [
          below(total(100), total(1) / 1.5),
          alike(
            intervalsS.map((interval) => speed(name, interval, 100)),
            3,
          ),
        ];
      }),
    ),
  ],
};

const sessionIntervalsS = [1, 2, 3.5, 5, 7.5, 10, 15, 22.5, 30, 45, 60, 80, 100];

export const sessionMonitoring: Experiment = {
  name: 'session-monitoring',
  figure: 'IJAIT 2009, figure 9; ICDS 2008, figure 6',
  title: 'How often users ask whether their element lives',
  plotTitle: 'Session monitoring: keep-alives from clients to servers',
  about:
    'All elements vanish, after 50 s on average. Requests ask for 40 % of the capacity. The dashes tell how often the registrar asks whether elements live.',
  scenario: { ...vanishing, targetUtilization: 0.4 },
  x: vary('sessionKeepAliveS', 'session keep-alive interval (s)', sessionIntervalsS, (seconds) => ({
    sessionKeepAliveMs: 1_000 * seconds,
  })),
  curves: [
    policy,
    vary('elementKeepAliveS', 'endpoint keep-alive interval (s)', intervalsS, (seconds) => ({
      elementKeepAliveMs: 1_000 * seconds,
    })),
  ],
  panels: [
    { measure: 'utilization', range: [43, 51] },
    { measure: 'speed', range: [10, 90] },
  ],
  repetitions: 10,
  statements: [
    claim(
      'Lost work raises the utilization from 40 % to about 43.5 % (least used), 45 % (round robin) and 47 % (random).',
      ({ goodput }) =>
        [43.5, 45, 47].map((published, index) => {
          // 40 % of useful work and what is lost: unlike the utilization, this does not vary with the requests that a seed happens to give
          const used = sessionIntervalsS.map(
            (interval) => 4_000 / goodput(policies[index] ?? '', 1, interval),
          );
          return near(sum(used) / used.length, published, 0.75);
        }),
    ),
    claim('The longer the interval, the slower requests are handled, whatever the policy is.', ({ speed }) =>
      pairs(policies, intervalsS).map((curve) =>
        falling(
          sessionIntervalsS.map((interval) => speed(...curve, interval)),
          2,
        ),
      ),
    ),
    claim('Least used is the fastest policy, and random the slowest.', (reading) =>
      areRanked(reading, pairs(intervalsS, sessionIntervalsS)),
    ),
    claim(
      'How often the registrar asks matters little: a hundred times less often costs at most a tenth of the speed.',
      ({ speed }) => policies.map((name) => above(speed(name, 100, 1), 0.9 * speed(name, 1, 1))),
    ),
  ],
};

/** Requests of a second: their users notice at once when an element that they get is dead. */
const shortRequests = { ...vanishing, targetUtilization: 0.25, calculationsPerRequest: 1e6 };
const elementIntervalsS = [1, 2, 3.5, 5, 7.5, 10, 15, 22.5, 30];
const uptimesS = [2, 5, 10];

function slowsDown({ speed }: Reading, curves: readonly Place[]): Margins {
  return curves.map((curve) => falling(elementIntervalsS.map((interval) => speed(...curve, interval))));
}

export const elementMonitoring: Experiment = {
  name: 'element-monitoring',
  figure: 'IJAIT 2009, figure 10; ICDS 2008, figure 7',
  title: 'How often registrars ask whether elements live',
  plotTitle: 'Server health monitoring: endpoint keep-alives from registrars',
  about:
    'Requests take only a second on an idle element, and ask for 25 % of the capacity. Until the registrar notices that an element has vanished, it sends users there. It ignores their reports.',
  scenario: { ...shortRequests, reportsUntilRemoval: Infinity },
  x: vary('elementKeepAliveS', 'endpoint keep-alive interval (s)', elementIntervalsS, (seconds) => ({
    elementKeepAliveMs: 1_000 * seconds,
  })),
  curves: [
    policy,
    vary('uptimeS', 'server MTBF (s)', uptimesS, (seconds) => ({ meanUptimeMs: 1_000 * seconds })),
  ],
  panels: [
    { measure: 'utilization', range: [20, 80] },
    { measure: 'speed', range: [0, 70] },
  ],
  repetitions: 3,
  statements: [
    claim('Least used is the fastest policy, and random the slowest.', (reading) =>
      areRanked(reading, pairs(uptimesS, elementIntervalsS)),
    ),
    claim(
      'The longer the interval and the shorter the uptime, the slower requests are handled.',
      (reading) => [
        slowsDown(reading, pairs(policies, uptimesS)),
        pairs(policies, elementIntervalsS).map(([name = '', interval = 0]) =>
          rising(uptimesS.map((uptime) => reading.speed(name, uptime, interval))),
        ),
      ],
      {
        difference:
          'It is true except for round robin and random with an uptime of 2 s. They are so overloaded that their speed is below 2 % at every interval.',
        exception: (reading) => [
          slowsDown(reading, [['least-used', 2], ...pairs(policies, uptimesS.slice(1))]),
          pairs(policies.slice(1), elementIntervalsS).map(([name = '', interval = 0]) =>
            below(reading.speed(name, 2, interval), 2),
          ),
        ],
      },
    ),
    claim(
      'For very short uptimes, the utilization falls with the interval: users wait instead of having work done again.',
      ({ utilization }) =>
        policies.map((name) => below(utilization(name, 2, 30), utilization(name, 2, 1) - 1)),
    ),
  ],
};

const reports = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];
const reportIntervalsS = [1, 5, 30];

export const failureReports: Experiment = {
  name: 'failure-reports',
  figure: 'IJAIT 2009, figure 11; ICDS 2008, figure 8',
  title: 'How many reports of users remove an element',
  plotTitle: 'Failure reports from clients',
  about:
    'The same short requests, and elements that run for 5 s on average. The registrar removes an element when enough users have reported that it does not answer.',
  scenario: { ...shortRequests, meanUptimeMs: 5_000 },
  x: vary(
    'reports',
    'reports until a server is removed (MAX-BAD-PE-REPORT)',
    reports,
    (reportsUntilRemoval) => ({
      reportsUntilRemoval,
    }),
  ),
  curves: [
    policy,
    vary('elementKeepAliveS', 'endpoint keep-alive interval (s)', reportIntervalsS, (seconds) => ({
      elementKeepAliveMs: 1_000 * seconds,
    })),
  ],
  panels: [{ measure: 'speed', range: [5, 50] }],
  repetitions: 3,
  statements: [
    claim(
      'If the first report removes an element, thirty times fewer keep-alives cost only about 4 points of speed.',
      ({ speed }) => policies.map((name) => below(speed(name, 1, 1) - speed(name, 30, 1), 6)),
    ),
    claim('The more reports it takes, the more the keep-alive interval matters.', ({ speed }) =>
      policies.map((name) =>
        rising(
          reports.map((count) => speed(name, 1, count) - speed(name, 30, count)),
          3,
        ),
      ),
    ),
    claim('Reports are effective for all three policies.', ({ speed }) =>
      policies.map((name) => above(speed(name, 30, 1), 1.5 * speed(name, 30, 10))),
    ),
  ],
};

const requestTimesS = [1, 2.5, 5, 10, 25];
const often = 'each second';
const rarely = 'each 30 s';

export const shortAndLong: Experiment = {
  name: 'short-and-long',
  figure: 'IJAIT 2009, conclusions',
  title: 'Who should watch elements, for short and for long requests',
  plotTitle: 'Session and endpoint keep-alives by request size',
  about:
    'The paper concludes this from figures 9 and 10. We vary the size of requests in one setting: elements live for five times as long as a request takes, and requests ask for 25 % of the capacity.',
  scenario: { ...vanishing, targetUtilization: 0.25, reportsUntilRemoval: Infinity },
  x: vary('requestS', 'request size / server capacity (s)', requestTimesS, (seconds) => ({
    calculationsPerRequest: seconds * 1e6,
    calculationsPerCookie: seconds * 1e6,
    meanUptimeMs: seconds * 5_000,
  })),
  curves: [
    vary('elementKeepAliveS', 'endpoint keep-alive interval (s)', [1, 30], (seconds) => ({
      elementKeepAliveMs: seconds * 1_000,
    })),
    withLabels(
      vary('sessionKeepAlives', 'session keep-alive interval (s)', [often, rarely], (interval) => ({
        sessionKeepAliveMs: interval === often ? 1_000 : 30_000,
      })),
      { [often]: '1', [rarely]: '30' },
    ),
  ],
  panels: [{ measure: 'speed', range: [0, 100] }],
  repetitions: 6,
  statements: [
    claim('Users must notice failures soon, whatever the size of requests is.', ({ speed }) =>
      requestTimesS.map((size) => below(speed(1, rarely, size), 0.9 * speed(1, often, size))),
    ),
    claim(
      'The shorter requests are, the more it matters that the registrar notices failures soon.',
      ({ speed }) =>
        rising(requestTimesS.map((size) => (100 * speed(30, often, size)) / speed(1, often, size))),
    ),
  ],
};
