import type { MetricRegistry, Sample } from '@rserpool/pool/internal';
import type { CallingPool } from '@rserpool/rpc/internal';

/** Names the methods whose calls lose their servers. @param clients by the name of their pool */
export function addLossMetrics(registry: MetricRegistry, clients: ReadonlyMap<string, CallingPool>): void {
  const samplesOf = (count: 'losses' | 'givenUp') => (): Sample[] =>
    [...clients].flatMap(([pool, { client }]) =>
      Array.from(client.lossReports.byMethod, ([method, counts]): Sample => [
        { pool, method },
        counts[count],
      ]),
    );
  registry.add('counter', 'call_losses_total', 'Times that a call has lost its server', samplesOf('losses'));
  registry.add(
    'counter',
    'calls_given_up_total',
    "Calls that have failed with 'gave-up'",
    samplesOf('givenUp'),
  );
}
