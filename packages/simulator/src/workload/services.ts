// Proxies write the requests of all their services into one log, but a replay treats all servers of a file as one pool.
import { sum } from '../scenario.ts';

/** A service that misses some servers with a lower probability than this does not have them. */
const byChance = 1e-6;

/** Counts which servers have served each service that a file names. */
export class ServiceCounts {
  /** Requests by service and server. The server is -1 if the file names none. */
  readonly #byService = new Map<string, Map<number, number>>();
  readonly #byServer = new Map<number, number>();

  add(service: string, server: number): void {
    const counts = this.#byService.get(service) ?? new Map<number, number>();
    this.#byService.set(service, counts);
    counts.set(server, (counts.get(server) ?? 0) + 1);
    this.#byServer.set(server, (this.#byServer.get(server) ?? 0) + 1);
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
