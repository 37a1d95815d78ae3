import type { SrvRecord } from 'node:dns';
import { lookup, Resolver } from 'node:dns/promises';
import { isPort } from '../sessions/address.ts';
import type { SipAddress } from '../sessions/address.ts';
import { uriAddress } from '../sessions/sip/sip-fields.ts';
import type { SipUri } from '../sessions/sip/sip-fields.ts';

const services = { udp: '_sip._udp', tcp: '_sip._tcp', tls: '_sips._tcp' };
/** An answer is used for this long, so that a password returns to the machine that asked for it. */
const keptMs = 60_000;
const maxNames = 1_000;

export interface Dns {
  resolveSrv(name: string): Promise<readonly SrvRecord[]>;
  lookup(name: string): Promise<{ readonly address: string }>;
}

/** @param family of the addresses to find */
export function systemDns(family: number): Dns {
  const resolver = new Resolver({ timeout: 1_000, tries: 2 });
  return { resolveSrv: (name) => resolver.resolveSrv(name), lookup: (name) => lookup(name, family) };
}

/** Finds where a URI with a name leads (RFC 3263 section 4.2). */
export class SipDns {
  readonly #dns: Dns;
  readonly #known = new Map<string, { readonly address: SipAddress; readonly atMs: number }>();

  constructor(dns: Dns) {
    this.#dns = dns;
  }

  /** @returns undefined if the name has no address */
  async find(uri: SipUri): Promise<SipAddress | undefined> {
    const plain = uriAddress(uri);
    const service = `${services[uri.transport ?? 'udp']}.${uri.host}`;
    const key = `${service}:${uri.port ?? ''}`;
    const known = this.#known.get(key);
    if (known !== undefined && performance.now() - known.atMs < keptMs) return known.address;
    const records = uri.port === undefined ? await this.#dns.resolveSrv(service).catch(() => []) : [];
    const best = records.toSorted((one, other) => one.priority - other.priority || other.weight - one.weight);
    for (const { name, port } of best.length > 0 ? best : [{ name: uri.host, port: plain.port }]) {
      const found =
        name !== '' && isPort(port) ? await this.#dns.lookup(name).catch(() => undefined) : undefined;
      if (found === undefined) continue;
      const address = { ...plain, host: found.address, port, name: uri.host };
      if (this.#known.size >= maxNames) this.#known.clear();
      this.#known.set(key, { address, atMs: performance.now() });
      return address;
    }
    return undefined;
  }
}
