// Proxies write the requests of all their services into one log, but a replay treats all servers of a file as one pool.
import { sum } from '../scenario.ts';

/** A service that misses some servers with a lower probability than this does not have them. */
const byChance = 1e-6;

/** Limits the memory for paths that are all different. */
const maxLabels = 10_000;
const comparedLabels = 50;
const fewestRequests = 30;

/** Counts which servers have served each service that a file names. */
export class ServiceCounts {
  /** Requests by service and server. The server is -1 if the file names none. */
  readonly #byService = new Map<string, Map<number, number>>();
  readonly #byServer = new Map<number, number>();

  add(service: string, server: number): void {
    const counts = this.#byService.getOrInsertComputed(service, () => new Map<number, number>());
    counts.set(server, (counts.get(server) ?? 0) + 1);
    this.#byServer.set(server, (this.#byServer.get(server) ?? 0) + 1);
  }

  /** Like {@link add}, for a label that only hints at a service, such as a path. */
  addLabel(label: string, server: number): void {
    if (this.#byService.size < maxLabels || this.#byService.has(label)) this.add(label, server);
  }

  /** Two frequent labels that have no server in common, unless chance explains it. */
  disjointPair(): readonly [string, string] | undefined {
    const total = sum([...this.#byServer.values()]);
    const frequent = [...this.#byService]
      .map(([name, counts]) => ({ name, counts, requests: sum([...counts.values()]) }))
      .filter(({ requests }) => requests >= fewestRequests)
      .sort((one, other) => other.requests - one.requests)
      .slice(0, comparedLabels);
    for (const one of frequent) {
      const servers = [...one.counts.keys()];
      const shareElsewhere = 1 - sum(servers.map((server) => this.#byServer.get(server) ?? 0)) / total;
      const other = frequent.find(
        ({ counts, requests }) =>
          shareElsewhere ** requests < byChance && !servers.some((server) => counts.has(server)),
      );
      if (other !== undefined) return [one.name, other.name];
    }
    return undefined;
  }

  /** All services, the largest first. Empty if they share their servers, as the host names of one site do. */
  ifSeparate(): { readonly name: string; readonly requests: number }[] {
    if (this.#byService.size < 2) return [];
    const total = sum([...this.#byServer.values()]);
    const services = [...this.#byService].map(([name, counts]) => {
      const requests = sum([...counts.values()]);
      const atItsServers = sum([...counts.keys()].map((server) => this.#byServer.get(server) ?? 0));
      const sharesNoServer = counts.has(-1) || atItsServers === requests;
      const lacksServers = (atItsServers / total) ** requests < byChance;
      return { name, requests, isSeparate: sharesNoServer || lacksServers };
    });
    if (!services.some(({ isSeparate }) => isSeparate)) return [];
    return services.sort((one, other) => other.requests - one.requests);
  }
}
