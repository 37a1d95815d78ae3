import { vary, withLabels } from '../experiment.ts';
import type { Experiment } from '../experiment.ts';
import { above, below, claim, falling, near, rising } from '../margins.ts';
import { areRanked, pairs, policies, policy, vanishing } from './vanishing-elements.ts';

// How a request goes on after a failure: chapter 5.2 of the IJAIT paper.

const sizes = [1, 2.5, 5, 7.5, 10, 12.5, 15, 17.5, 25, 37.5, 50];
const uptimesS = [20, 50, 1_000];

export const abortAndRestart: Experiment = {
  name: 'abort-and-restart',
  figure: 'IJAIT 2009, figure 12',
  title: 'Requests that begin anew after a failure',
  plotTitle: 'Failover by abort and restart',
  about:
    'There are no state cookies: when an element vanishes, all work for its requests is lost. Requests ask for 25 % of the capacity.',
  scenario: { ...vanishing, targetUtilization: 0.25, calculationsPerCookie: Infinity },
  x: vary('requestS', 'request size / server capacity (s)', sizes, (seconds) => ({
    calculationsPerRequest: seconds * 1e6,
  })),
  curves: [
    policy,
    vary('uptimeS', 'server MTBF (s)', uptimesS, (seconds) => ({ meanUptimeMs: 1_000 * seconds })),
  ],
  panels: [
    { measure: 'utilization', range: [10, 100] },
    { measure: 'speed', range: [0, 100] },
  ],
  repetitions: 10,
  statements: [
    claim(
      'Where elements live long, hardly any work is lost, and requests become only a little slower.',
      ({ speed, workDone }) =>
        policies.map((name) => [
          sizes.map((size) => below(workDone(name, 1_000, size), 110)),
          below(speed(name, 1_000, 10) - speed(name, 1_000, 50), 10),
        ]),
    ),
    claim(
      'With an uptime of 50 s, long requests raise the utilization and lose speed, with least used less than with the other policies.',
      ({ speed, utilization }) =>
        policies
          .slice(1)
          .map((name) => [
            above(utilization(name, 50, 17.5), utilization(name, 50, 1) + 10),
            below(speed(name, 50, 17.5), speed(name, 50, 1) - 20),
            above(utilization(name, 50, 17.5), utilization('least-used', 50, 17.5)),
          ]),
    ),
    claim(
      'With an uptime of 20 s, long requests overload the pool: least used almost reaches a utilization of 95 %, the other policies less than 85 %.',
      ({ utilization }) => {
        const longest = (name: string): number[] =>
          sizes.slice(-3).map((size) => utilization(name, 20, size));
        return [
          near(Math.max(...longest('least-used')), 93.5, 3.5),
          policies
            .slice(1)
            .flatMap(longest)
            .map((used) => below(used, 85)),
        ];
      },
    ),
    claim('Least used is the fastest policy, and random the slowest.', (reading) =>
      areRanked(reading, pairs(uptimesS, sizes)),
    ),
  ],
};

const cookieShares = [0.001, 0.01, 0.05, 0.1, 0.175, 0.25, 0.375, 0.5, 0.75, 1];
const cookieUptimesS = [20, 50, 100];

export const stateCookies: Experiment = {
  name: 'state-cookies',
  figure: 'IJAIT 2009, figure 13; ICDS 2008, figure 9',
  title: 'How often elements save the state of sessions at their users',
  plotTitle: 'Failover with state cookies',
  about:
    'With state cookies, only the work since the last one is lost. Requests take 10 s on an idle element, and ask for 60 % of the capacity.',
  scenario: vanishing,
  x: vary('cookieShare', 'cookie interval / request size', cookieShares, (share) => ({
    calculationsPerCookie: share * 1e7,
  })),
  curves: [
    policy,
    vary('uptimeS', 'server MTBF (s)', cookieUptimesS, (seconds) => ({ meanUptimeMs: 1_000 * seconds })),
  ],
  panels: [
    { measure: 'utilization', range: [60, 95] },
    { measure: 'speed', range: [0, 90] },
  ],
  repetitions: 10,
  statements: [
    claim(
      'The rarer the cookies and the shorter the uptimes, the higher is the utilization, and the slower are requests.',
      ({ speed, workDone }) =>
        policies.map((name) => [
          cookieUptimesS.map((uptime) => [
            rising(
              cookieShares.map((share) => workDone(name, uptime, share)),
              2,
            ),
            falling(
              cookieShares.map((share) => speed(name, uptime, share)),
              2,
            ),
          ]),
          // With more cookies, there is hardly anything to lose.
          cookieShares
            .slice(3)
            .map((share) => [
              falling(cookieUptimesS.map((uptime) => workDone(name, uptime, share))),
              rising(cookieUptimesS.map((uptime) => speed(name, uptime, share))),
            ]),
        ]),
    ),
    claim('Least used is the fastest policy, and random the slowest.', (reading) =>
      areRanked(reading, pairs(cookieUptimesS, cookieShares)),
    ),
  ],
};

const goodputs = [90, 92, 94, 96, 98, 99];
const uptimes = [1, 5, 10, 50];

export const cookiesPerRequest: Experiment = {
  name: 'cookies-per-request',
  figure: 'IJAIT 2009, figure 14; ICDS 2008, figure 10',
  title: 'How many state cookies a request needs',
  plotTitle: 'State cookies per request for a given goodput',
  about:
    'The paper has a formula for how many cookies it takes to lose no more than a given share of the work: a failure costs half of the work between two cookies. We draw the formula (left), and measure what it promises (right).',
  scenario: { ...vanishing, targetUtilization: 0.25 },
  x: vary('goodput', 'wanted goodput (% of the work done)', goodputs, (goodput, { meanUptimeMs = 0 }) => ({
    calculationsPerCookie: 2 * (meanUptimeMs / 1_000) * 1e6 * (1 - goodput / 100),
  })),
  curves: [
    vary('uptime', 'server MTBF / request duration', uptimes, (requests) => ({
      meanUptimeMs: requests * 10_000,
    })),
  ],
  panels: [
    { measure: 'cookies', range: [0, 50] },
    { measure: 'goodput', range: [90, 100] },
  ],
  repetitions: 10,
  statements: [
    claim(
      'With an uptime of 10 request times, 2.5 cookies per request give a goodput of 98 %.',
      ({ cookies, goodput }) => [near(cookies(10, 98), 2.5, 0.001), near(goodput(10, 98), 98, 0.5)],
    ),
    claim(
      'A failure costs about half of the work between two cookies, so that the goodput is at least what the formula says.',
      ({ goodput }) => [
        uptimes.map((uptime) => goodputs.map((wanted) => above(goodput(uptime, wanted), wanted - 0.5))),
        // Where cookies are much more frequent than requests, the loss is not much less either.
        goodputs.map((wanted) => above(100 - goodput(1, wanted), 0.75 * (100 - wanted))),
      ],
    ),
    claim(
      'Unless elements live very shortly or the goodput must be extremely high, a few cookies are enough.',
      ({ cookies, goodput }) =>
        uptimes
          .slice(1)
          .map((uptime) =>
            goodputs
              .slice(0, -1)
              .map((wanted) => [
                below(cookies(uptime, wanted), 5.1),
                above(goodput(uptime, wanted), wanted - 0.5),
              ]),
          ),
    ),
  ],
};

const mechanisms = {
  'begin anew': { calculationsPerCookie: Infinity },
  'one state cookie': { calculationsPerCookie: 1e7 },
  'ten state cookies': { calculationsPerCookie: 1e6 },
  'no checkpoint': { session: 'commits', calculationsPerCookie: Infinity },
  'one checkpoint': { session: 'commits', calculationsPerCookie: 1e7 },
  'ten checkpoints': { session: 'commits', calculationsPerCookie: 1e6 },
} as const;
const mechanismNames = Object.keys(mechanisms) as (keyof typeof mechanisms)[];
const failoverUptimes = [1, 2, 5, 10, 20];

export const failoverMechanisms: Experiment = {
  name: 'failover-mechanisms',
  figure: 'IJAIT 2009, conclusions',
  title: 'Begin anew, or go on from a state cookie',
  plotTitle: 'Abort and restart, state cookies, or commits',
  about:
    'The paper concludes this from figures 12 and 13. We compare both mechanisms in one setting, where requests ask for 25 % of the capacity. We add our default session, whose cookies are commits and checkpoints.',
  scenario: { ...vanishing, targetUtilization: 0.25 },
  x: vary('uptime', 'server MTBF / request duration', failoverUptimes, (requests) => ({
    meanUptimeMs: requests * 10_000,
  })),
  curves: [
    withLabels(
      vary('mechanism', 'failover mechanism', mechanismNames, (name) => mechanisms[name]),
      {
        'begin anew': 'abort and restart',
        'one state cookie': '1 cookie per request',
        'ten state cookies': '10 cookies per request',
        'no checkpoint': 'commits without checkpoints',
        'one checkpoint': 'commits and 1 checkpoint',
        'ten checkpoints': 'commits and 10 checkpoints',
      },
    ),
  ],
  panels: [
    { measure: 'speed', range: [0, 100] },
    { measure: 'failed', range: [0, 20] },
  ],
  repetitions: 10,
  statements: [
    claim('If elements are reliable enough, it is good enough to begin anew.', ({ speed }) =>
      above(speed('begin anew', 20), 0.95 * speed('ten state cookies', 20)),
    ),
    claim('State cookies are simple, and keep requests fast where elements fail often.', ({ speed }) => [
      above(speed('ten state cookies', 2), 1.5 * speed('begin anew', 2)),
      above(speed('ten state cookies', 2), 0.8 * speed('ten state cookies', 20)),
    ]),
  ],
};
