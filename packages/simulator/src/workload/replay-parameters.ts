// A replay and generated requests are two models. A parameter of the other one is refused, since it would change nothing.
import { isDeepStrictEqual } from 'node:util';
import { isProxyRule, scenarioOf, sum } from '../scenario.ts';
import type { Scenario, Workload } from '../scenario.ts';

const onlyOfReplays = [
  'concurrency',
  'speeds',
  'fullLoadRequests',
  'recordedConcurrency',
  'recordedSpeeds',
] as const satisfies (keyof Scenario)[];

const ofReplays: readonly string[] = [
  'policy',
  'elements',
  'capacities',
  'maxRequests',
  'loadReportIntervalMs',
  'events',
  'failureDetectionMs',
  ...onlyOfReplays,
] satisfies (keyof Scenario)[];

/** @throws RangeError */
export function refuseReplayParameters(scenario: Scenario): void {
  const name = onlyOfReplays.find((each) => each in scenario);
  if (name !== undefined) throw new RangeError(`${name}: needs a workload`);
  if (isProxyRule(scenario.policy)) throw new RangeError(`policy: ${scenario.policy} needs a workload`);
}

/** @throws RangeError */
export function checkReplay(scenario: Scenario, workload: Workload): void {
  const { elements, speeds, capacities, recordedSpeeds, recordedConcurrency, events } = scenario;
  const defaults = new Map(Object.entries(scenarioOf({ workload })));
  for (const [name, value] of Object.entries(scenario))
    if (!ofReplays.includes(name) && !isDeepStrictEqual(value, defaults.get(name)))
      throw new RangeError(`${name}: does not apply to a workload, which has ${ofReplays.join(', ')}`);
  if (elements.length !== 1 || sum(elements) < 1)
    throw new RangeError('elements: expected one number of servers, from 1');
  if (speeds !== undefined && capacities.kind !== 'equal')
    throw new RangeError('speeds, capacities: expected only one of them');
  if (workload.servers === 0 && (recordedSpeeds ?? recordedConcurrency) !== undefined)
    throw new RangeError(
      'recordedSpeeds, recordedConcurrency: need an access log, or a table with durations and servers',
    );
  if (recordedSpeeds !== undefined && recordedSpeeds.length !== workload.servers)
    throw new RangeError(
      `recordedSpeeds: expected one for each of the ${workload.servers} recorded servers, got ${recordedSpeeds.length}`,
    );
  const late = events.find(({ atMs }) => atMs >= workload.durationMs);
  if (late !== undefined)
    throw new RangeError(
      `events: expected a time before the last request, which comes ${workload.durationMs} ms after the first, got ${late.atMs}`,
    );
}
