import { scenarioDefaults } from './scenario.ts';
import type { Scenario } from './scenario.ts';
import type { Results } from './statistics.ts';

interface MeasureDefinition {
  /** With its unit, for axes. */
  readonly title: string;
  readonly of: (run: Results, scenario: Partial<Scenario>) => number;
}

const definitions = {
  utilization: { title: 'utilization (%)', of: ({ utilization }) => 100 * utilization },
  speed: { title: "handling speed (% of an element's)", of: ({ handlingSpeed }) => 100 * handlingSpeed },
  handlingTime: { title: 'handling time (s)', of: ({ handlingTimeMs }) => handlingTimeMs / 1_000 },
  /** Unlike the utilization, it does not vary with the requests that a seed happens to give. */
  workDone: {
    title: 'work done (% of what was asked for)',
    of: ({ utilization, offeredLoad, workDone = utilization / offeredLoad }) => 100 * workDone,
  },
  goodput: { title: 'goodput (% of the work done)', of: ({ workOverhead }) => 100 / workOverhead },
  cookies: {
    title: 'state cookies per request',
    of: (_run, scenario) => {
      const { calculationsPerRequest, calculationsPerCookie } = { ...scenarioDefaults, ...scenario };
      return calculationsPerRequest / calculationsPerCookie;
    },
  },
} satisfies Record<string, MeasureDefinition>;

/** What figures show and statements compare. */
export type Measure = keyof typeof definitions;

export const measures: Readonly<Record<Measure, MeasureDefinition>> = definitions;
