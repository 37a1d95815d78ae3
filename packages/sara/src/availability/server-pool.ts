import { setImmediate as nextTurn } from 'node:timers/promises';
import { ErrorCode, PoolUser, RSerPoolError } from 'rserpool';
import type { PoolElementParameter, PoolUserOptions } from 'rserpool';
import { Shell } from '../selection/shell.ts';
import type { SipServer } from '../sessions/call.ts';

export interface ServerPoolOptions {
  /** Pool of the servers. */
  readonly pool: string;
  /** How to reach the registrars. */
  readonly user?: PoolUserOptions;
  /** Who chooses the server of a call: the policy of the pool (default), or the paper's algorithm, see {@link Shell}. */
  readonly selection?: 'pool' | 'shell';
}

/** A server that is in the pool. */
export interface PoolServer extends SipServer {
  /** How much of it is in use, from 0 to 1, as it said last; undefined if its policy has no load. */
  readonly load: number | undefined;
}

/** A registrar that has just started knows no servers yet, so an empty pool is not believed before this time. */
const newRegistrarMs = 5_000;

/** The servers of the pool, as the registrars know them. */
export class ServerPool {
  readonly #pool: string;
  /** Selects the server of each call by the pool's policy. It need not ask a registrar for that, which tells it all changes of the pool. */
  readonly #selector: PoolUser;
  /** Knows all servers. */
  readonly #watcher: PoolUser;
  readonly #shell: Shell | undefined;
  #servers: readonly PoolServer[] = [];
  /** When it last connected to a registrar. */
  #connectedAtMs = 0;
  #isRefreshing = false;
  #hasResolved = false;
  #turns = 0;

  constructor({ pool, user, selection }: ServerPoolOptions) {
    this.#pool = pool;
    this.#selector = new PoolUser({ ...user, subscribe: true });
    this.#watcher = new PoolUser(user);
    this.#watcher.on('event', ({ type }) => {
      if (type === 'home-found') this.#connectedAtMs = performance.now();
    });
    this.#shell = selection === 'shell' ? new Shell() : undefined;
  }

  /** At the last {@link refresh}. */
  get servers(): readonly PoolServer[] {
    return this.#servers;
  }

  /** Call this each second. @returns whether servers have come or gone */
  async refresh(): Promise<boolean> {
    if (this.#isRefreshing) return false;
    this.#isRefreshing = true;
    const servers = await this.#resolve(this.#watcher);
    this.#isRefreshing = false;
    const isNewRegistrar = performance.now() - this.#connectedAtMs < newRegistrarMs;
    if (servers === undefined || (servers.length === 0 && isNewRegistrar)) return false;
    const before = new Set(this.#servers.map(({ elementId }) => elementId));
    const hasChanged =
      before.size !== servers.length || servers.some(({ elementId }) => !before.has(elementId));
    // The selector learns the pool now, in case that no registrar lives when the first call comes.
    if (!this.#hasResolved && servers.length > 0)
      void this.#selector.select(this.#pool).catch(() => undefined);
    this.#hasResolved ||= servers.length > 0;
    this.#servers = servers;
    this.#shell?.observe(new Map(servers.map(({ elementId, load = 0 }) => [elementId, load])));
    return hasChanged;
  }

  /** Takes the servers that the other dispatcher knows, unless a registrar has named some. @returns whether it did */
  adopt(servers: readonly SipServer[]): boolean {
    if (this.#hasResolved || servers.length === 0) return false;
    this.#servers = servers.map((server) => ({ ...server, load: undefined }));
    return true;
  }

  /** All servers for a new call, the best first. It waits for a registrar only if it knows none. */
  async select(): Promise<readonly SipServer[]> {
    if (this.#shell !== undefined) return this.#shell.order(this.#servers).map(withoutLoad);
    const selection = this.#selector.select(this.#pool).catch(() => undefined);
    // What the selector has in its cache comes within this turn of the event loop.
    const element = await (this.#servers.length === 0 ? selection : Promise.race([selection, nextTurn()]));
    const selected = element === undefined ? undefined : serverOf(element);
    const others = this.#servers
      .filter(({ elementId }) => elementId !== selected?.elementId)
      .map(withoutLoad);
    if (selected !== undefined) return [selected, ...others];
    const first = this.#turns++ % Math.max(1, others.length);
    return [...others.slice(first), ...others.slice(0, first)];
  }

  reportFailure(elementId: number): void {
    void this.#selector.reportFailure(this.#pool, elementId).catch(() => undefined); // registrars notice it themselves
  }

  async close(): Promise<void> {
    await Promise.all([this.#selector.close(), this.#watcher.close()]);
  }

  /** @returns undefined if no registrar answers, which the log explains */
  async #resolve(user: PoolUser): Promise<readonly PoolServer[] | undefined> {
    const elements = await user.resolve(this.#pool).catch((error: unknown) => {
      const { unknownPool, noElement } = ErrorCode;
      const isEmpty =
        error instanceof RSerPoolError && (error.code === unknownPool || error.code === noElement);
      return isEmpty ? [] : undefined;
    });
    return elements?.flatMap((element) => {
      const server = serverOf(element);
      return server === undefined
        ? []
        : [{ ...server, load: 'load' in element.policy ? element.policy.load : undefined }];
    });
  }
}

/** @returns undefined for a server that uses neither UDP nor TCP */
function serverOf({
  elementId,
  userTransport,
}: Pick<PoolElementParameter, 'elementId' | 'userTransport'>): SipServer | undefined {
  const { protocol } = userTransport;
  if (protocol !== 'udp' && protocol !== 'tcp') return undefined;
  const { addresses, port } = userTransport;
  const server = { elementId, host: addresses[0] ?? '', port };
  return protocol === 'tcp' ? { ...server, transport: protocol } : server;
}

/** What a call keeps of its server. */
export function withoutLoad({ elementId, host, port, transport }: PoolServer): SipServer {
  return transport === undefined ? { elementId, host, port } : { elementId, host, port, transport };
}
