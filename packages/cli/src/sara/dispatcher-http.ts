import {
  type HostAndPort,
  type HttpAnswer,
  type HttpRoute,
  type HttpServer,
  hostAndPortText,
  serveHttp,
  textAnswer,
} from '@rserpool/pool/internal';
import { isAbandoned } from '@rserpool/sara';
import type { DispatcherStatus, SaraDispatcher } from '@rserpool/sara';
import { Counter, Gauge, Registry } from 'prom-client';
import { metricsRoute } from '../metrics-route.ts';
import { jsonText } from '../output/output.ts';

/**
 * Serves `/metrics` for Prometheus, `/healthz` (200 if the process responds), `/readyz` (200 if this dispatcher takes calls), `/state` for `rserpool sara
 * status`, `/calls` with all calls and their streams, and `/records` with the latest that have ended.
 * @throws RSerPoolError when the address cannot be bound
 */
export function serveDispatcherHttp(
  at: HostAndPort,
  dispatcher: SaraDispatcher,
  names: readonly string[],
): Promise<HttpServer> {
  const json = (value: unknown): HttpAnswer => ({
    ...{ status: 200, contentType: 'application/json', body: jsonText(value) },
  });
  return serveHttp(
    at,
    new Map<string, HttpRoute>([
      ['/metrics', metricsRoute(dispatcherMetrics(() => dispatcher.status))],
      ['/healthz', () => textAnswer(200, 'ok\n')],
      [
        '/readyz',
        () => {
          const { role } = dispatcher.status;
          return textAnswer(role === 'active' ? 200 : 503, `${role}\n`);
        },
      ],
      ['/state', () => json(dispatcher.status)],
      [
        '/calls',
        () =>
          json(
            dispatcher.calls.map((call) => {
              const { id, state, client, server, streams } = call;
              return { id, state, client, server, streams, isAbandoned: isAbandoned(call) };
            }),
          ),
      ],
      ['/records', () => json(dispatcher.records)],
    ]),
    names,
  );
}

/** Metrics of a dispatcher, read on each request. */
export function dispatcherMetrics(read: () => DispatcherStatus): Registry {
  const registry = new Registry();
  const add = <Label extends string>(
    name: string,
    help: string,
    labelNames: readonly Label[],
    values: (
      status: DispatcherStatus,
    ) => readonly (readonly [labels: Record<Label, string>, value: number])[],
  ): void => {
    new Gauge({
      ...{ name: `rserpool_sara_${name}`, help, labelNames, registers: [registry] },
      collect(): void {
        this.reset(); // servers that have left
        for (const [labels, value] of values(read())) this.set(labels, value);
      },
    });
  };
  const ofServers =
    (value: (server: DispatcherStatus['servers'][number]) => number | undefined) =>
    ({ servers }: DispatcherStatus) =>
      servers.flatMap((server) => {
        const found = value(server);
        return found === undefined ? [] : [[{ server: hostAndPortText(server) }, found] as const];
      });
  add('active', '1 if this dispatcher takes calls, 0 if it stands by', [], ({ role }) => [
    [{}, role === 'active' ? 1 : 0],
  ]);
  add('standby_ready', '1 if a standby could take over without losing a call', [], ({ isStandbyReady }) => [
    [{}, isStandbyReady ? 1 : 0],
  ]);
  add(
    'partner_connected',
    '1 if this dispatcher hears the other one of its pair; missing without a partner',
    ['address'],
    ({ partner, address }) =>
      partner === undefined ? [] : [[{ address }, partner.state === 'absent' ? 0 : 1]],
  );
  add('registrations', 'Contacts that are registered through the dispatcher', [], ({ registrations }) => [
    [{}, registrations],
  ]);
  add('load', 'The part of the time in which the dispatcher is busy', [], ({ load }) => [[{}, load]]);
  add('streams', 'Streams of all calls, such as their audio', [], ({ streams }) => [[{}, streams]]);
  add(
    'server_works',
    '1 if the server answers and is in the pool',
    ['server'],
    ofServers(({ state }) => (state === 'works' || state === 'full' ? 1 : 0)),
  );
  add(
    'server_ringing',
    'Calls of the server that nobody has answered yet',
    ['server'],
    ofServers(({ ringing }) => ringing),
  );
  add(
    'server_talking',
    'Calls of the server that somebody has answered',
    ['server'],
    ofServers(({ talking }) => talking),
  );
  add(
    'server_load',
    'How much of the server is in use, from 0 to 1, as it says itself',
    ['server'],
    ofServers(({ load }) => load),
  );
  addCounters(registry, read);
  return registry;
}

function addCounters(registry: Registry, read: () => DispatcherStatus): void {
  const counters = [
    ['refused', 'refused_calls', 'Calls refused, by reason'],
    ['ended', 'ended_calls', 'Calls that have ended, by reason'],
    ['dropped', 'dropped_messages', 'Messages and packets that were dropped or rejected, by reason'],
  ] as const;
  for (const [field, name, help] of counters)
    new Counter({
      name: `rserpool_sara_${name}_total`,
      help,
      labelNames: ['reason'],
      registers: [registry],
      collect(): void {
        this.reset(); // the dispatcher keeps the count, and this copies it
        for (const [reason, count] of Object.entries<number>(read()[field])) this.inc({ reason }, count);
      },
    });
}
