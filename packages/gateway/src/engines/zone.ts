import type { Answer, Question } from 'dns-packet';
import { invalid } from '../gateway-error.ts';
import { forOtherMachines, type ServerChoice } from './reachable-servers.ts';
import { priorityOf, type Server } from './server.ts';

/** What a zone needs of a pool. */
export interface ZonePool {
  readonly isKnown: boolean;
  readonly balancer: ServerChoice;
}

export interface ZoneAnswer {
  readonly code: 'NOERROR' | 'SERVFAIL' | 'NXDOMAIN' | 'REFUSED';
  readonly answers?: Answer[];
  readonly authorities?: Answer[];
  readonly additionals?: Answer[];
}

/** HAProxy divides weights by 256, so small ones would all be equal. */
const maxWeight = 0xffff;
/** Leaves room for a server's label within the 253 characters of a name. */
const maxNameLength = 200;
/** The records of a pool up to this size fit into a large UDP answer, and keep their order. */
const maxUnrotatedServers = 128;

/**
 * The DNS names of pools:
 * - `web.pool`: A, AAAA and SRV
 * - `_http._tcp.web.pool`: SRV, whatever the service
 * - `ip-10-0-0-7-p8080.web.pool`: A and AAAA of one server, the target of its SRV record
 * - `ip-10-0-0-7.web.pool`: A and AAAA of a machine with servers
 */
export class Zone {
  readonly #origin: string;
  readonly #ttl: number;
  readonly #pools = new Map<string, ZonePool>();
  /** By the name of a pool: how often {@link rotate} was called for it. */
  readonly #rotations = new Map<string, number>();

  /** @param pools by their names within the zone @throws RSerPoolError invalid-argument */
  constructor(origin: string, ttlSeconds: number, pools: Iterable<readonly [string, ZonePool]>) {
    this.#origin = origin.toLowerCase().replace(/^\.|\.$/g, '');
    this.#ttl = ttlSeconds;
    if (!isDomainName(this.#origin)) throw invalid(`zone: expected a domain name, got '${origin}'`);
    for (const [label, pool] of pools) {
      const name = `${label.toLowerCase()}.${this.#origin}`;
      const remedy = `give the pool another name in DNS, as in 'web=${label}'`;
      if (!isDomainName(name)) throw invalid(`'${name}' is no domain name; ${remedy}`);
      if (this.#pools.has(name)) throw invalid(`two pools would be '${name}'; ${remedy}`);
      this.#pools.set(name, pool);
    }
  }

  /** The same zone without loopback addresses. @param onWithheld gets the name of a pool whose answer lacks a server */
  forOtherMachines(onWithheld: (pool: string) => void): Zone {
    const pools = [...this.#pools].map(([name, pool]): [string, ZonePool] => [
      name.slice(0, -this.#origin.length - 1),
      {
        get isKnown() {
          return pool.isKnown;
        },
        get balancer() {
          return forOtherMachines(pool.balancer, () => onWithheld(name));
        },
      },
    ]);
    return new Zone(this.#origin, this.#ttl, pools);
  }

  answer(question: Question): ZoneAnswer {
    const name = question.name.toLowerCase();
    const isTransfer = question.type === 'AXFR' || question.type === 'IXFR';
    if (question.class !== 'IN' || isTransfer || !isWithin(name, this.#origin)) return { code: 'REFUSED' };
    if (name === this.#origin && question.type === 'SOA') return this.#found([this.#soa()]);
    const labels = name.split('.');
    for (let depth = 0; depth <= 2; depth++) {
      const poolName = labels.slice(depth).join('.');
      const pool = this.#pools.get(poolName);
      if (pool === undefined) continue;
      if (!pool.isKnown) return { code: 'SERVFAIL' };
      const answer = this.#ofPool(question, labels.slice(0, depth).join('.'), poolName, pool);
      if (answer !== undefined) return answer;
    }
    // Resolvers take NXDOMAIN to deny all names below as well (RFC 8020).
    const hasNamesBelow = [...this.#pools.keys()].some((poolName) => isWithin(poolName, name));
    return { code: hasNamesBelow ? 'NOERROR' : 'NXDOMAIN', authorities: [this.#soa()] };
  }

  /**
   * Call this when an answer for the name was truncated. A large pool's next answer then begins one server later, so that all get their
   * turn. A larger step would make HAProxy replace many of its servers at each query.
   */
  rotate(name: string): void {
    const poolName = name.toLowerCase().replace(/^(_[^.]+\.)+/, '');
    if (this.#pools.has(poolName)) this.#rotations.set(poolName, (this.#rotations.get(poolName) ?? 0) + 1);
  }

  /** @param prefix what the question has before the pool's name @returns undefined if there is no such name */
  #ofPool(
    { name, type }: Question,
    prefix: string,
    poolName: string,
    pool: ZonePool,
  ): ZoneAnswer | undefined {
    const { servers } = pool.balancer;
    const addresses = (of: readonly Server[]): Answer[] =>
      this.#addresses(name, of).filter((record) => record.type === type);
    if (prefix === '') {
      if (type === 'SRV') return this.#services(name, poolName, servers);
      // Clients ask for A and AAAA together. If both took a turn, every second server would never be first.
      const turnType = servers.some(({ hosts }) => hosts.some((host) => typeOf(host) === 'A')) ? 'A' : 'AAAA';
      const first = type === turnType ? pool.balancer.select() : undefined;
      const best = Math.max(...servers.map(priorityOf));
      const active = this.#rotated(
        poolName,
        servers.filter((server) => priorityOf(server) === best),
      );
      return this.#found(addresses(first === undefined ? active : [first, ...active]));
    }
    const [, service, protocol] = /^(_[^.]+\.)?_(tcp|udp|sctp)$/.exec(prefix) ?? [];
    if (protocol !== undefined) {
      const offering = servers.filter((server) => server.protocol === protocol);
      return this.#services(name, poolName, service !== undefined && type === 'SRV' ? offering : []);
    }
    const named = servers.filter((server) => [serverLabel(server), machineLabel(server)].includes(prefix));
    return named.length === 0 ? undefined : this.#found(addresses(named));
  }

  #services(name: string, poolName: string, servers: readonly Server[]): ZoneAnswer {
    const priorities = [...new Set(servers.map(priorityOf))].sort((one, other) => other - one);
    const largest = Math.max(...servers.map(shareOf));
    const targets = new Map<string, Answer[]>();
    const records = this.#rotated(poolName, servers).map((server) => {
      const target = `${serverLabel(server)}.${poolName}`;
      targets.set(target, this.#addresses(target, [server]));
      const priority = priorities.indexOf(priorityOf(server));
      // HAProxy ignores priorities, but leaves a server with weight 0 alone.
      const weight = priority > 0 ? 0 : Math.ceil(maxWeight * (shareOf(server) / largest));
      return { priority, weight, port: server.port, target };
    });
    records.sort((one, other) => one.priority - other.priority); // the best survive a truncation
    const answers = records.map((data): Answer => ({ type: 'SRV', name, ttl: this.#ttl, data }));
    return { ...this.#found(answers), additionals: [...targets.values()].flat() };
  }

  #rotated(poolName: string, servers: readonly Server[]): readonly Server[] {
    if (servers.length <= maxUnrotatedServers) return servers;
    const first = (this.#rotations.get(poolName) ?? 0) % servers.length;
    return [...servers.slice(first), ...servers.slice(0, first)];
  }

  #addresses(name: string, servers: readonly Server[]): Answer[] {
    const hosts = new Set(servers.flatMap((server) => server.hosts));
    return [...hosts].map((host) => ({ type: typeOf(host), name, ttl: this.#ttl, data: host }));
  }

  #found(answers: Answer[]): ZoneAnswer {
    return { code: 'NOERROR', answers, authorities: answers.length > 0 ? [] : [this.#soa()] };
  }

  /** Tells resolvers how long to remember that something does not exist (RFC 2308). */
  #soa(): Answer {
    const name = this.#origin;
    const data = { mname: name, rname: `hostmaster.${name}`, serial: 1, minimum: this.#ttl };
    return { type: 'SOA', name, ttl: this.#ttl, data };
  }
}

/** A server's weight, or its free capacity. Never 0: as in the policies, a full server is still in use. */
function shareOf({ policy }: Server): number {
  let share = 1;
  if ('weight' in policy) share = policy.weight;
  if ('weightDpf' in policy) share *= 1 - policy.distanceMs * policy.weightDpf;
  if ('load' in policy) share -= policy.load;
  if ('loadDpf' in policy) share -= policy.distanceMs * policy.loadDpf;
  if ('degradation' in policy && policy.name.includes('priority')) share -= policy.degradation;
  return Math.max(share, Number.EPSILON);
}

/** HAProxy gives each address of a target to only one server. The `p` keeps a port from passing for the end of an IPv6 address. */
function serverLabel(server: Server): string {
  return `${machineLabel(server)}-p${server.port}`;
}

function machineLabel({ host }: Server): string {
  return `ip-${host.replace(/:$/, ':0').replace(/[.:]/g, '-')}`;
}

function typeOf(host: string): 'A' | 'AAAA' {
  return host.includes(':') ? 'AAAA' : 'A';
}

function isWithin(name: string, domain: string): boolean {
  return name === domain || name.endsWith(`.${domain}`);
}

function isDomainName(name: string): boolean {
  return name.length <= maxNameLength && name.split('.').every((label) => /^[a-z\d][\w-]{0,62}$/.test(label));
}
