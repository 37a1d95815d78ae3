import { defaultRegistrarLimits, defaultTimers, rfcTimers } from '@rserpool/pool-engine';

/** What a row of the table measures. */
export interface Cell {
  /** Name of the scenario. */
  readonly scenario: string;
  readonly timers: 'default' | 'rfc';
  readonly registrars: number;
  readonly elements: number;
}

/** Links of these worlds take 1 to 5 ms each way. */
const roundTripMs = 10;
/** After this the transport detects that the other end of an association has gone. */
const transportMs = 10_000;
/** 60,000 bytes, divided by an element of 512 bytes and a pool handle of 256, which are the limits. */
const elementsPerPage = 77;

/** The promise of docs/operations/production.md: by then all elements are back, at every registrar. */
const returnMs = 6_000;

/** The longest time that a world may need. */
export function boundMs({ scenario, timers, elements }: Cell): number {
  const times = timers === 'rfc' ? rfcTimers : defaultTimers;
  const heartbeatMs = 1.125 * times.heartbeatCycleMs; // the cycle varies by 12.5 %
  /** A handle table with everything, a page for each round trip; after a partition one from each side. */
  const pagesMs = 2 * Math.ceil(elements / elementsPerPage) * roundTripMs;
  /** Keep-alives to all elements over new associations, of which `adoptionsAtOnce` are open at a time. */
  const adoptionsMs = 2 * Math.ceil(elements / defaultRegistrarLimits.adoptionsAtOnce) * roundTripMs;
  switch (scenario) {
    case 'Crash of a process':
      return times.maxTimeNoResponseMs + 10 * roundTripMs;
    case 'Crash of a machine':
      return (
        Math.min(times.maxTimeLastHeardMs, transportMs) +
        (times.maxTimeNoResponseMs + 10 * roundTripMs + adoptionsMs)
      );
    case 'Restart with the same identifier':
    case 'Restart with a new identifier':
      return 1.25 * times.reconnectMinMs + 2 * heartbeatMs + 10 * roundTripMs + pagesMs;
    case 'One registrar isolated from the others':
    case 'Split in halves':
      return (
        1.25 * times.reconnectMaxMs +
        3 * heartbeatMs +
        times.keepAliveTimeoutMs +
        (10 * roundTripMs + pagesMs + adoptionsMs)
      );
    case 'Return of all registrars after their processes died':
    case 'Return of all registrars after their machines died':
      return returnMs;
    default:
      throw new Error(`'${scenario}' has no bound`);
  }
}
