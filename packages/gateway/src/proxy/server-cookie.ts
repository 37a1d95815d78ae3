import { createHmac } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { Server } from '../engines/server.ts';
import type { FollowedPool } from '../pools/followed-pool.ts';
import { cookieOf, type InsertedCookie } from './sticky.ts';

/** Beyond this number, the value that has been out of use longest is forgotten. */
const maxValues = 10_000;

/** The cookie of `--sticky insert`, which names a client's server. Releases must agree on its name and values. */
export class ServerCookie {
  readonly #pool: FollowedPool;
  readonly #rule: InsertedCookie;
  readonly #name: string;
  /** By value. Earlier values stay, since a server gets a new element identifier when its `register` restarts. */
  readonly #addresses = new Map<string, string>();
  readonly #values = new WeakMap<Server, string>();

  constructor(pool: FollowedPool, rule: InsertedCookie) {
    this.#pool = pool;
    this.#rule = rule;
    // Browsers send a cookie to all ports of a host, so each pool needs a name of its own.
    this.#name = rule.name ?? `rserpool-${digestOf(pool.name).slice(0, 6)}`;
  }

  /** The server that the request's cookie names, while the pool has it. */
  serverOf(request: IncomingMessage): Server | undefined {
    const { members } = this.#pool.balancer;
    for (const server of members) this.#valueOf(server);
    const address = this.#addresses.get(cookieOf(request, this.#name) ?? '');
    return members.find((server) => server.address === address);
  }

  /** The cookie also accompanies those of the server, so that the two agree after parallel requests, and are renewed together. */
  headersFor(request: IncomingMessage, server: Server, answer: IncomingMessage): string[] {
    const value = this.#valueOf(server);
    if (value === cookieOf(request, this.#name) && answer.headers['set-cookie'] === undefined) return [];
    const cookie = `${this.#name}=${value}; Path=/; HttpOnly${this.#rule.attributes ?? ''}`;
    return ['Set-Cookie', cookie, 'Cache-Control', 'private']; // a shared cache would move other clients
  }

  /** Addresses are few enough to try them all, so without a secret the value comes from the random element identifier. */
  #valueOf(server: Server): string {
    const known = this.#values.get(server);
    if (known !== undefined) return known;
    const { secret } = this.#rule;
    const value = digestOf(secret === undefined ? String(server.elementId) : server.address, secret);
    this.#values.set(server, value);
    this.#addresses.delete(value);
    const [oldest = ''] = this.#addresses.set(value, server.address).keys();
    if (this.#addresses.size > maxValues) this.#addresses.delete(oldest);
    return value;
  }
}

function digestOf(text: string, secret = 'rserpool'): string {
  return createHmac('sha256', secret).update(text).digest('hex').slice(0, 16);
}
