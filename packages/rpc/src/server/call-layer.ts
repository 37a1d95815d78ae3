import { plainCookies } from '@rserpool/pool-engine';
import type { CallScheduler } from '@rserpool/rpc-engine';
import type { ProtocolLayer } from '@rserpool/pool/internal';
import type { CallMetrics } from './call-metrics.ts';
import type { Handlers } from './handlers.ts';

interface ServerParts {
  readonly service: Handlers;
  readonly scheduler: CallScheduler;
  readonly meter: CallMetrics;
}

type ServerEvents = Pick<ProtocolLayer, 'onStateKey' | 'onJoined'>;

/** Shows a pool element the calls and sessions on its connections, which policies, operators and drains need. */
export function callLayer({ service, scheduler, meter }: ServerParts, events: ServerEvents): ProtocolLayer {
  const hasState = service.newState !== undefined;
  return {
    // Idle sessions are forgotten, so a connection stands for at least one.
    countSessions: (connections) => Math.max(scheduler.sessions.size, connections),
    // A custom policy counts what it selects servers for: the sessions of a class, or the calls of an object.
    countForPolicy: () => (hasState ? scheduler.sessions.size : scheduler.activeCalls),
    isBusy: () => service.busy.runs > 0 || service.steps.work.size > 0,
    lastingWork: service.steps.work,
    seal: plainCookies, // the engine of calls seals them itself
    onStateKey: events.onStateKey,
    onProbes(registry, _element, sessions) {
      meter.addTo(registry, scheduler, sessions);
      if (service.budget !== undefined) meter.addBudgetTo(registry, service.budget);
    },
    onJoined(element, reports) {
      meter.recent.report((figures) => reports.figures(figures), element.signal);
      service.steps.meter = meter;
      service.steps.stopSignal = element.signal;
      events.onJoined(element, reports);
    },
  };
}
