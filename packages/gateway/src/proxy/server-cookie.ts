import { createHmac } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { ErrorCode } from '@rserpool/pool';
import { addressOf, type Server } from '../engines/server.ts';
import type { FollowedPool } from '../pools/followed-pool.ts';
import { markedPrivate } from './private-response.ts';
import { isUnexpired, maxCookieValues, type SavedServer, type StickyState } from './sticky-state-file.ts';
import { cookieOf, type InsertedCookie } from './sticky.ts';

/** As long as a running pool user waits for servers to return to a restarted registrar. */
const savedServerLifeMs = 90_000;
/** An unchanged state is saved this often, so that its servers do not expire. */
const saveIntervalMs = 15_000;

/**
 * The cookie of `--sticky insert`, which names a client's server. Releases must agree on its name and values.
 *
 * Addresses are few enough to try them all, so without a secret the value comes from the random element identifier. That changes when
 * `register` restarts. So the proxy remembers the address behind each earlier value, and saves it for its successor.
 */
export class ServerCookie {
  readonly #pool: FollowedPool;
  readonly #rule: InsertedCookie;
  readonly #name: string;
  /** By cookie value, the most recently used one last. */
  readonly #addresses: Map<string, string>;
  readonly #values = new WeakMap<Server, string>();
  /** Servers of the previous proxy that no registrar has mentioned since. They may not have returned to a restarted registrar yet. */
  #inherited: readonly SavedServer[];
  #lastSave = { serverIds: '', atMs: -Infinity };
  #saving: Promise<void> | undefined;
  readonly #unsubscribe: () => void;

  static async open(pool: FollowedPool, rule: InsertedCookie): Promise<ServerCookie> {
    return new ServerCookie(pool, rule, await rule.stateFile?.load());
  }

  private constructor(pool: FollowedPool, rule: InsertedCookie, state: StickyState | undefined) {
    this.#pool = pool;
    this.#rule = rule;
    // Browsers send a cookie to all ports of a host, so each pool needs a name of its own.
    this.#name = rule.name ?? `rserpool-${digestOf(pool.name).slice(0, 6)}`;
    this.#addresses = new Map(state?.cookies);
    this.#inherited = state?.servers ?? [];
    for (const saved of this.#inherited) this.#valueOf(restoredServer(saved));
    this.#unsubscribe = pool.onRefresh(() => this.#update());
    if (pool.isKnown) this.#update();
  }

  /** The server that the request's cookie names, unless it has left the pool. */
  serverOf(request: IncomingMessage): Server | undefined {
    const address = this.#addresses.get(cookieOf(request, this.#name) ?? '');
    // Saved servers bridge an outage of the registrars, but do not override a denial.
    const mayRoute = this.#pool.isKnown || this.#pool.obstacle.code === ErrorCode.noRegistrar;
    if (address === undefined || !mayRoute) return undefined;
    const isNamed = (server: Server): boolean => server.address === address;
    return (
      this.#pool.balancer.members.find(isNamed) ??
      this.#inherited.filter(isUnexpired).map(restoredServer).find(isNamed)
    );
  }

  /** The cookie also accompanies those of the server, so that the two agree after parallel requests, and are renewed together. */
  addTo(answer: IncomingMessage, request: IncomingMessage, server: Server): void {
    const hasServerCookie = answer.headers['set-cookie'] !== undefined;
    const value = this.#valueOf(server);
    if (value === cookieOf(request, this.#name) && !hasServerCookie) return;
    const cookie = `${this.#name}=${value}; Path=/; HttpOnly${this.#rule.attributes ?? ''}`;
    // A shared cache would give the cookie to other clients, and so move them.
    answer.rawHeaders = markedPrivate([...answer.rawHeaders, 'Set-Cookie', cookie]);
  }

  async close(): Promise<void> {
    this.#unsubscribe();
    await this.#saving;
    if (this.#pool.isKnown) this.#saveIfDue(); // the pool may have changed during that save
    await this.#saving;
  }

  /** Learns the value of every server, even without a request, since other proxies set the same cookies. */
  #update(): void {
    const { balancer, name, registrations, user } = this.#pool;
    for (const server of registrations) this.#valueOf(server);
    const outOfService = user.outOfService(name);
    this.#inherited = this.#inherited.filter((saved) => {
      const isMentioned = balancer.has(restoredServer(saved).address) || outOfService.has(saved.elementId);
      return !isMentioned && isUnexpired(saved);
    });
    this.#saveIfDue();
  }

  #saveIfDue(): void {
    const { stateFile, secret } = this.#rule;
    if (stateFile === undefined) return;
    const expiresAtMs = Date.now() + savedServerLifeMs;
    const members = this.#pool.registrations
      .filter(({ protocol }) => protocol === 'tcp')
      .map(({ hosts, port, elementId }) => ({ hosts, port, elementId, expiresAtMs }));
    const servers = [...members, ...this.#inherited];
    const serverIds = String(servers.map(({ elementId }) => elementId).sort((one, other) => one - other));
    const atMs = performance.now();
    const isDue = serverIds !== this.#lastSave.serverIds || atMs - this.#lastSave.atMs >= saveIntervalMs;
    if (!isDue || this.#saving !== undefined) return;
    this.#lastSave = { serverIds, atMs };
    const cookies = secret === undefined ? [...this.#addresses] : []; // a new secret invalidates the old one's values
    this.#saving = stateFile.save({ cookies, servers }).then(() => {
      this.#saving = undefined;
    });
  }

  #valueOf(server: Server): string {
    const known = this.#values.get(server);
    if (known !== undefined) return known;
    const { secret } = this.#rule;
    const value = digestOf(secret === undefined ? String(server.elementId) : server.address, secret);
    this.#values.set(server, value);
    this.#addresses.delete(value);
    const [oldest = ''] = this.#addresses.set(value, server.address).keys();
    if (this.#addresses.size > maxCookieValues) this.#addresses.delete(oldest);
    return value;
  }
}

/** Only a cookie selects such a server, so its policy and labels do not matter. */
function restoredServer({ hosts, port, elementId }: SavedServer): Server {
  const [host = ''] = hosts;
  const address = addressOf({ host, port });
  const policy = { name: 'round-robin' } as const;
  return { address, host, hosts, port, elementId, protocol: 'tcp', policy, labels: {}, isFallback: false };
}

function digestOf(text: string, secret = 'rserpool'): string {
  return createHmac('sha256', secret).update(text).digest('hex').slice(0, 16);
}
