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
  /** For people: how the file was read. */
  readonly notes: readonly string[];
  /** For people: why results may mislead. */
  readonly warnings: readonly string[];
}

/** Collects the requests of a file, in any order. */
export class Recorder {
  readonly notes: string[] = [];
  readonly warnings: string[] = [];
  readonly requests: RecordedRequest[] = [];
  readonly #servers = new Map<string, number>();

  /** @returns the value for {@link RecordedRequest.server} */
  serverCalled(name: string | undefined): number {
    if (name === undefined) return -1;
    if (!this.#servers.has(name)) this.#servers.set(name, this.#servers.size);
    return this.#servers.get(name) ?? -1;
  }

  /** @throws Error */
  add(request: RecordedRequest): void {
    checkCount(this.requests.push(request));
  }

  /** @throws Error */
  finish(): Recording {
    const { requests, notes, warnings } = this;
    if (!requests.some(({ wasServed }) => wasServed)) throw new Error('no request in it was served');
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
    return { requests, servers: servers.map(quoted), notes, warnings };
  }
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
