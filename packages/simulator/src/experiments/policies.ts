import { vary } from '../experiment.ts';
import type { Experiment } from '../experiment.ts';
import type { Scenario } from '../scenario.ts';
import { policyNames } from '../value-kinds.ts';

const pools = {
  'equal servers': {},
  'two are 4 times as fast': { capacities: { kind: 'fast-servers', count: 2, ratio: 4 } },
  'two sites, 100 ms apart': { elements: [5, 5], users: [50, 50], wanDelayMs: 100 },
} satisfies Record<string, Partial<Scenario>>;

export const allPolicies: Experiment = {
  name: 'policies',
  figure: 'Our own: ten servers as shipped, requests of 1 s',
  title: 'All policies, by load and kind of pool',
  about:
    "Weight and priority are a server's speed, its degradation is the load of one request, and a millisecond of distance counts for 0.001 % of load or weight.",
  scenario: {
    profile: 'shipped',
    calculationsPerRequest: 1e6,
    loadPerDistanceMs: 1e-5,
    warmUpMs: 660_000,
    measuredMs: 240_000,
  },
  facets: [vary('pool', 'pool', Object.keys(pools) as (keyof typeof pools)[], (name) => pools[name])],
  x: vary('loadPercent', 'load (%)', [20, 40, 60, 80], (percent) => ({ targetUtilization: percent / 100 })),
  curves: [vary('policy', 'policy', policyNames, (policy) => ({ policy }))],
  panels: [{ measure: 'speed', range: [0, 100] }],
  repetitions: 6,
  statements: [],
};
