/** More than a pool has at once. Without a limit, servers that come and go would fill the memory. */
const maxServers = 2_048;

/** The servers that a warning has named, so that it is logged once for each. */
export class WarnedServers {
  readonly #servers = new Set<string | number>();

  /** @returns whether the server is new here */
  add(server: string | number): boolean {
    if (this.#servers.has(server)) return false;
    const [oldest] = this.#servers;
    if (oldest !== undefined && this.#servers.size >= maxServers) this.#servers.delete(oldest);
    this.#servers.add(server);
    return true;
  }

  delete(server: string | number): void {
    this.#servers.delete(server);
  }
}
