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

  /** Call this each second. */
  async refresh(): Promise<void> {
    const servers = await this.#resolve(this.#watcher);
    const isNewRegistrar = performance.now() - this.#connectedAtMs < newRegistrarMs;
    if (servers === undefined || (servers.length === 0 && isNewRegistrar)) return;
    this.#servers = servers;
    this.#shell?.observe(new Map(servers.map(({ elementId, load = 0 }) => [elementId, load])));
  }

  /** All servers for a new call, the best first. */
  async select(): Promise<readonly SipServer[]> {
    const element =
      this.#shell === undefined ? await this.#selector.select(this.#pool).catch(() => undefined) : undefined;
    const selected = element && serverOf(element);
    const others = this.#servers.filter(({ elementId }) => elementId !== selected?.elementId);
    const all = selected === undefined ? others : [selected, ...others];
    return (this.#shell?.order(all) ?? all).map(({ elementId, host, port, transport }) => ({
      ...{ elementId, host, port },
      ...(transport && { transport }),
    }));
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
