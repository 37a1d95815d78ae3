import { hostAndPortText, MetricRegistry, type Sample } from '@rserpool/pool/internal';
import type { DispatcherStatus } from '@rserpool/sara';

type ServerStatus = DispatcherStatus['servers'][number];

/** Metrics of a dispatcher, read on each request. */
export function dispatcherMetrics(read: () => DispatcherStatus): MetricRegistry {
  const registry = new MetricRegistry('rserpool_sara_');
  registry.add('gauge', 'active', '1 if this dispatcher takes calls, 0 if it stands by', () =>
    Number(read().role === 'active'),
  );
  registry.add('gauge', 'standby_ready', '1 if a standby could take over without losing a call', () =>
    Number(read().isStandbyReady),
  );
  registry.add(
    'gauge',
    'partner_connected',
    '1 if this dispatcher hears the other one of its pair; missing without a partner',
    () => {
      const { partner, address } = read();
      return partner === undefined ? [] : [[{ address }, Number(partner.state !== 'absent')]];
    },
  );
  registry.add(
    'gauge',
    'registrations',
    'Contacts that are registered through the dispatcher',
    () => read().registrations,
  );
  registry.add('gauge', 'load', 'The part of the time in which the dispatcher is busy', () => read().load);
  registry.add('gauge', 'streams', 'Streams of all calls, such as their audio', () => read().streams);
  registry.add('gauge', 'server_works', '1 if the server answers and is in the pool', () =>
    byAddress(read(), ({ state }) => Number(state === 'works' || state === 'full'), Math.max),
  );
  registry.add('gauge', 'server_ringing', 'Calls of the server that nobody has answered yet', () =>
    byAddress(read(), ({ ringing }) => ringing, sum),
  );
  registry.add('gauge', 'server_talking', 'Calls of the server that somebody has answered', () =>
    byAddress(read(), ({ talking }) => talking, sum),
  );
  registry.add(
    'gauge',
    'server_load',
    'How much of the server is in use, from 0 to 1, as it says itself',
    () => byAddress(read(), ({ load }) => load, Math.max),
  );
  registry.add('counter', 'refused_calls_total', 'Calls refused, by reason', () => byReason(read().refused));
  registry.add('counter', 'ended_calls_total', 'Calls that have ended, by reason', () =>
    byReason(read().ended),
  );
  registry.add(
    'counter',
    'dropped_messages_total',
    'Messages and packets that were dropped or rejected, by reason',
    () => byReason(read().dropped),
  );
  registry.add('counter', 'poison_requests_total', 'Requests that have lost two servers, by method', () =>
    Object.entries(read().givenUp).map(([method, count]) => [{ outcome: 'gave-up', method }, count]),
  );
  return registry;
}

/**
 * One sample for each address. A server gets another identifier when its `sara node` restarts, and the status lists it under both while
 * its earlier calls last.
 */
function byAddress(
  { servers }: DispatcherStatus,
  valueOf: (server: ServerStatus) => number | undefined,
  merge: (one: number, other: number) => number,
): Sample[] {
  const values = new Map<string, number>();
  for (const server of servers) {
    const value = valueOf(server);
    if (value === undefined) continue;
    const address = hostAndPortText(server);
    values.set(address, merge(values.get(address) ?? 0, value));
  }
  return [...values].map(([server, value]) => [{ server }, value]);
}

function sum(one: number, other: number): number {
  return one + other;
}

function byReason(counts: Readonly<Record<string, number>>): Sample[] {
  return Object.entries(counts).map(([reason, count]) => [{ reason }, count]);
}
