import { isIP } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { PoolUser } from '@rserpool/pool';
import type { PoolElementParameter, PoolUserOptions } from '@rserpool/pool';
import { Shell } from '../selection/shell.ts';
import { isPort } from '../sessions/address.ts';
import type { SipServer } from '../sessions/call.ts';

/** Longer than the time between two results of the probes, each of which renews it. */
const avoidFailingMs = 5_000;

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

/** The servers of the pool, as the registrars know them. */
export class ServerPool {
  readonly #pool: string;
  /** It need not ask a registrar for each call, since it is told all changes of the pool. */
  readonly #user: PoolUser;
  readonly #shell: Shell | undefined;
  #servers: readonly PoolServer[] = [];
  /** Those of {@link servers} that the home registrar does not list. They are the last choice. */
  #unconfirmed: ReadonlySet<number> = new Set();
  /** By identifier of each server that answers probes: tells the pool user that it no longer does. */
  readonly #answering = new Map<number, () => void>();
  #failing: ReadonlySet<number> = new Set();
  #isRefreshing = false;
  #hasResolved = false;
  #turns = 0;

  constructor({ pool, user, selection }: ServerPoolOptions) {
    this.#pool = pool;
    this.#user = new PoolUser({ ...user, subscribe: true, items: Infinity });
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
    const members = await this.#user.members(this.#pool, {}, this.#failing).catch(() => undefined); // the log says why
    this.#isRefreshing = false;
    // The other dispatcher's servers are better than none, while a young registrar waits for them.
    if (members === undefined || (members.length === 0 && !this.#hasResolved)) return false;
    const servers = members.flatMap(({ element }) => {
      const server = serverOf(element);
      const load = 'load' in element.policy ? element.policy.load : undefined;
      return server === undefined ? [] : { ...server, load };
    });
    this.#unconfirmed = new Set(
      members.flatMap(({ element, standing }) => (standing === 'unconfirmed' ? element.elementId : [])),
    );
    const before = new Set(this.#servers.map(({ elementId }) => elementId));
    const hasChanged =
      before.size !== servers.length || servers.some(({ elementId }) => !before.has(elementId));
    this.#hasResolved ||= servers.length > 0;
    this.#servers = servers;
    this.#shell?.observe(new Map(servers.map(({ elementId, load = 0 }) => [elementId, load])));
    return hasChanged;
  }

  /**
   * Takes the results of the dispatcher's probes. A server that answers them counts as connected, and so remains a last resort if the
   * registrars lose it. The policy skips failing servers, or one other server would get all their turns.
   */
  probed(answering: ReadonlySet<number>, failing: ReadonlySet<number>): void {
    for (const elementId of new Set([...this.#failing, ...failing]))
      this.#user.avoid(this.#pool, elementId, failing.has(elementId) ? avoidFailingMs : 0);
    this.#failing = failing;
    for (const [elementId, onEnded] of this.#answering) {
      if (answering.has(elementId)) continue;
      this.#answering.delete(elementId);
      onEnded();
    }
    for (const elementId of answering) {
      const onEnded = this.#answering.get(elementId) ?? this.#user.noteConnection(this.#pool, elementId);
      if (onEnded !== undefined) this.#answering.set(elementId, onEnded);
    }
  }

  /** Takes the servers that the other dispatcher knows, unless a registrar has named some. @returns whether it did */
  adopt(servers: readonly SipServer[]): boolean {
    if (this.#hasResolved || servers.length === 0) return false;
    this.#servers = servers.filter(hasAddress).map((server) => ({ ...server, load: undefined }));
    return true;
  }

  /** All servers for a new call, the best first. It waits for a registrar only if it knows none. */
  async select(): Promise<readonly SipServer[]> {
    if (this.#shell !== undefined)
      return this.#listedFirst(this.#shell.order(this.#servers).map(withoutLoad));
    const selection = this.#user.select(this.#pool).catch(() => undefined);
    // What the pool user has in its cache comes within this turn of the event loop.
    const element = await (this.#servers.length === 0 ? selection : Promise.race([selection, nextTurn()]));
    const selected = element === undefined ? undefined : serverOf(element);
    const others = this.#servers
      .filter(({ elementId }) => elementId !== selected?.elementId)
      .map(withoutLoad);
    if (selected !== undefined) return [selected, ...others];
    const first = this.#turns++ % Math.max(1, others.length);
    return this.#listedFirst([...others.slice(first), ...others.slice(0, first)]);
  }

  /** Each server has its own probe, so the failure does not count against the other servers of its host. */
  reportFailure(elementId: number): void {
    void this.#user
      .reportFailure(this.#pool, elementId)
      .then(() => this.#user.avoid(this.#pool, elementId, avoidFailingMs))
      .catch(() => undefined); // registrars notice it themselves
  }

  close(): Promise<void> {
    return this.#user.close();
  }

  #listedFirst(servers: readonly SipServer[]): readonly SipServer[] {
    const rankOf = ({ elementId }: SipServer): number => Number(this.#unconfirmed.has(elementId));
    return this.#unconfirmed.size === 0
      ? servers
      : servers.toSorted((one, other) => rankOf(one) - rankOf(other));
  }
}

/** @returns undefined for a server that uses neither UDP nor TCP, or to which nothing can be sent */
function serverOf({
  elementId,
  userTransport,
}: Pick<PoolElementParameter, 'elementId' | 'userTransport'>): SipServer | undefined {
  const { protocol } = userTransport;
  if (protocol !== 'udp' && protocol !== 'tcp') return undefined;
  const { addresses, port } = userTransport;
  const server = { elementId, host: addresses[0] ?? '', port };
  if (!hasAddress(server)) return undefined;
  return protocol === 'tcp' ? { ...server, transport: protocol } : server;
}

function hasAddress({ host, port }: SipServer): boolean {
  return isIP(host) !== 0 && isPort(port);
}

/** What a call keeps of its server. */
export function withoutLoad({ elementId, host, port, transport }: PoolServer): SipServer {
  return transport === undefined ? { elementId, host, port } : { elementId, host, port, transport };
}
