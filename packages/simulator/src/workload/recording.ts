import { RandomStream } from '@rserpool/virtual-network';
import { ServiceCounts } from './services.ts';

export const logsPage = 'docs/tools/log-replay.md#logs';

/** This many requests take up to a gigabyte of memory in each thread. */
export const mostRequests = 2_000_000;

/** A request as its file has it. */
export interface RecordedRequest {
  /** From the first request's arrival, once the recording is whole. */
  arrivalMs: number;
  /** From the arrival until its server had it. */
  readonly waitMs: number;
  /** Its size, or, in a measured recording, the time that it spent at its server. */
  readonly durationMs: number;
  /** An index into the recording's servers; -1 if the file names none. */
  server: number;
  /** If not, its size is unknown. */
  readonly wasServed: boolean;
  /** Whether the proxy would repeat it after its server has failed. */
  readonly isRepeatable: boolean;
}

/** What a file says about traffic, before any assumption about servers. */
export interface Recording {
  /** In the order of their arrival. */
  readonly requests: readonly RecordedRequest[];
  /** Their names, sorted. Empty unless the durations were measured at these servers, and so include their speed and their other requests. */
  readonly servers: readonly string[];
  /** The file has measured durations, and not sizes. */
  readonly isMeasured: boolean;
  /** What the file itself says about the services to which its servers belong. */
  readonly services: 'one' | 'several' | 'unknown';
  /** The file has whole seconds, so it does not tell which requests overlapped. */
  readonly isSpread?: boolean;
  /** Much of the time passed after responses had begun, so it may be no work. */
  readonly hasSlowBodies?: boolean;
  /** For people: how the file was read. */
  readonly notes: readonly string[];
  /** For people: why results may mislead. */
  readonly warnings: readonly string[];
}

export type IdleKind = 'WebSockets' | 'event streams' | 'TCP connections';

/** A request in a log, with the meanings of our proxy's fields. */
export interface LogEntry {
  readonly arrivalMs: number;
  /** The time as it was written, if it may be in whole seconds. */
  readonly stampMs?: number | undefined;
  readonly totalMs: number;
  /** The proxy's own name for its group of servers. A log with two is rejected. */
  readonly pool?: string | undefined;
  /** A name that may or may not have servers of its own, such as a host name. */
  readonly service?: string | undefined;
  /** The request's path or URL. */
  readonly path?: string | undefined;
  /** Set for a connection that mostly waits, so that its duration is not work. A replay leaves it out. */
  readonly idleKind?: IdleKind | undefined;
  /** Set if nginx redirected the request internally: the later upstream requests, as far as the log has their times. */
  readonly redirects?: readonly LogEntry[] | undefined;
  readonly mode?: string;
  /** As in our proxy's log, such as `failed` or `client-left`. Default: `ok`. */
  readonly outcome?: string | undefined;
  readonly server?: string | undefined;
  readonly method?: string;
  readonly status?: number;
  readonly waitMs?: number;
  readonly serverMs?: number;
}

export interface LogFormat {
  title(pool: string): string;
  /** What to do if no request can be read. */
  readonly advice?: string;
  /** The variables of nginx that are missing to read an internal redirect. */
  readonly lackedByRedirects?: readonly string[];
  /** Of a log whose fields the user has chosen. */
  readonly columns?: Readonly<Record<'time' | 'size', { readonly role: string }>>;
  /** @returns 'local' for a request that was not meant for a server, and undefined for any other line */
  read(text: string, line: number): LogEntry | 'local' | undefined;
}

/** Collects the requests of a file, in any order. */
export class Recorder {
  readonly notes: string[] = [];
  readonly warnings: string[] = [];
  readonly requests: RecordedRequest[] = [];
  readonly #servers = new Map<string, number>();
  readonly #services = new ServiceCounts();
  readonly #pools = new ServiceCounts();
  readonly #paths = new ServiceCounts();
  readonly #isMeasured: boolean;
  #isSpread = false;

  constructor(isMeasured: boolean) {
    this.#isMeasured = isMeasured;
  }

  /** @returns the value for {@link RecordedRequest.server} */
  serverCalled(name: string | undefined): number {
    if (name === undefined) return -1;
    if (!this.#servers.has(name)) this.#servers.set(name, this.#servers.size);
    return this.#servers.get(name) ?? -1;
  }

  hasServer(name: string): boolean {
    return this.#servers.has(name);
  }

  /** Notes what may reveal services that the log does not name. */
  addLabels({ pool = 'no pool name', path = '' }: LogEntry, server: number): void {
    this.#pools.addLabel(pool, server);
    const firstSegment = /^(?:\w+:\/\/[^/]*)?(\/[^/?]*)/.exec(path)?.[1];
    if (firstSegment !== undefined) this.#paths.addLabel(firstSegment, server);
  }

  /** @throws Error */
  add(request: RecordedRequest, service: string | undefined): void {
    if (service && service !== '-' && request.wasServed) this.#services.add(service, request.server);
    checkCount(this.requests.push(request));
  }

  /**
   * If the requests' written times are whole seconds, moves each to a random moment of its second, and returns true.
   * @param areEnds then the order of the lines tells which came first
   */
  spread(stampsMs: readonly number[], areEnds: boolean): boolean {
    if (stampsMs.some((ms) => ms % 1_000 !== 0) || new Set(stampsMs).size === stampsMs.length) return false;
    const random = new RandomStream(0, 'seconds');
    for (let start = 0, end = 1; start < stampsMs.length; start = end++) {
      while (areEnds && stampsMs[end] === stampsMs[start]) end++;
      const requests = this.requests.slice(start, end);
      const offsetsMs = Float64Array.from(requests, () => random.nextBetween(0, 1_000)).sort();
      for (const [index, request] of requests.entries()) request.arrivalMs += offsetsMs[index] ?? 0;
    }
    this.warnings.push(
      `the times are whole seconds, so each second's requests are spread over it, and short bursts and waits are blurred: log milliseconds, in nginx with $msec, and in Traefik as JSON`,
    );
    return (this.#isSpread = true);
  }

  /** @param pool its name, if the file has one for all servers @throws Error */
  finish(pool = ''): Recording {
    const { requests, notes, warnings } = this;
    const servers = [...this.#servers.keys()].sort(new Intl.Collator('en', { numeric: true }).compare);
    if (servers.length > 10_000) throw new Error(`expected at most 10000 servers, got ${servers.length}`);
    const places = [...this.#servers.keys()].map((name) => servers.indexOf(name));
    requests.sort((one, other) => one.arrivalMs - other.arrivalMs);
    const firstMs = requests[0]?.arrivalMs ?? 0;
    for (const request of requests) {
      request.arrivalMs -= firstMs;
      request.server = places[request.server] ?? -1;
    }
    const days = (requests.at(-1)?.arrivalMs ?? 0) / 86_400_000;
    if (days > 366)
      throw new Error(
        `expected at most 366 days of traffic, got ${Math.round(days)}: look for a wrong time or unit`,
      );
    const separate = this.#services.ifSeparate();
    const pair = this.#pools.disjointPair() ?? this.#paths.disjointPair();
    const warning = separate.length > 0 ? servicesWarning(separate) : pair && disjointWarning(pair);
    if (warning !== undefined) warnings.unshift(warning);
    return {
      requests,
      servers: servers.map(quoted),
      services: warning !== undefined ? 'several' : pool === '' ? 'unknown' : 'one',
      isMeasured: this.#isMeasured,
      isSpread: this.#isSpread,
      notes,
      warnings,
    };
  }
}

function disjointWarning([one, other]: readonly [string, string]): string {
  return `requests with ${quoted(one)} and with ${quoted(other)} never went to the same server, so the log seems to have several services. The replay sends every request to any server: select one service's lines, for example with grep for its servers' addresses`;
}

function servicesWarning(services: ReturnType<ServiceCounts['ifSeparate']>): string {
  // Long names, such as those of AWS, differ at their ends.
  const named = services.slice(0, 5).map(({ name, requests }) => `${quoted(name.slice(-60))} ${requests}`);
  return `the file has ${services.length} services, but the replay sends every request to any server, so its predictions are wrong. Select one service's lines, for example with grep. Served requests: ${named.join(', ')}${services.length > 5 ? ', …' : ''}`;
}

/** @throws Error */
export function checkCount(requests: number): void {
  if (requests > mostRequests)
    throw new Error(`expected at most ${mostRequests} requests: replay a part, such as the busiest hours`);
}

/** A text of the file, short and harmless to a terminal. */
export function quoted(text: string): string {
  return `'${text.slice(0, 60).replace(/\p{C}/gu, '?')}'`;
}
