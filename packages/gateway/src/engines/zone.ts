import type { Answer, Question } from 'dns-packet';
import { invalid } from '../gateway-error.ts';
import { headerBytes, plainUdpBytes } from './dns-message.ts';
import { Pace, Rotation, WeightedTurns } from './dns-order.ts';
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
  /** Call this if not all answers were sent. A large pool's next answer then begins at a later server. */
  readonly rotate?: () => void;
}

type AddressType = 'A' | 'AAAA';

/** A pool, and the state of the turns in which its addresses come first. */
interface PublishedPool {
  readonly name: string;
  readonly pool: ZonePool;
  readonly paces: Readonly<Record<AddressType, Pace>>;
  /** Choose the first address where the policy does not, in a pool with both types. */
  readonly weightedTurns: Readonly<Record<AddressType, WeightedTurns>>;
}

/** HAProxy divides weights by 256, so small ones would all be equal. */
const maxWeight = 0xffff;
/** Leaves room for a server's label within the 253 characters of a name. */
const maxNameLength = 200;
/** With a pointer as its owner. */
const recordBytes = { A: 16, AAAA: 28 };
/** glibc's `getaddrinfo` stores the name and the addresses of both types in this buffer. It asks again each time that it doubles it. */
const glibcBuffer = { sizeBytes: 1_024, addressBytes: 40, spareBytes: 32 };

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
  readonly #pools = new Map<string, PublishedPool>();
  readonly #rotation = new Rotation();
  /** For each list of servers: those that a label names. */
  readonly #labels = new WeakMap<readonly Server[], ReadonlyMap<string, readonly Server[]>>();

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
      const paces = { A: new Pace(), AAAA: new Pace() };
      const weightedTurns = { A: new WeightedTurns(), AAAA: new WeightedTurns() };
      this.#pools.set(name, { name, pool, paces, weightedTurns });
    }
  }

  /** The same zone without loopback addresses. @param onWithheld gets the name of a pool whose answer lacks a server */
  forOtherMachines(onWithheld: (pool: string) => void): Zone {
    const pools = [...this.#pools.values()].map(({ name, pool }): [string, ZonePool] => {
      /** By the list of servers, which the balancer replaces at each change. */
      const choices = new WeakMap<readonly Server[], ServerChoice>();
      const outward = {
        get isKnown() {
          return pool.isKnown;
        },
        get balancer() {
          const { servers } = pool.balancer;
          return choices.getOrInsertComputed(servers, () =>
            forOtherMachines(pool.balancer, () => onWithheld(name)),
          );
        },
      };
      return [name.slice(0, -this.#origin.length - 1), outward];
    });
    return new Zone(this.#origin, this.#ttl, pools);
  }

  /** @param flow names the client's socket */
  answer(question: Question, flow?: string): ZoneAnswer {
    const name = question.name.toLowerCase();
    const isTransfer = question.type === 'AXFR' || question.type === 'IXFR';
    if (question.class !== 'IN' || isTransfer || !isWithin(name, this.#origin)) return { code: 'REFUSED' };
    if (name === this.#origin && question.type === 'SOA') return this.#found([this.#soa()]);
    const labels = name.split('.');
    for (let depth = 0; depth <= 2; depth++) {
      const published = this.#pools.get(labels.slice(depth).join('.'));
      if (published === undefined) continue;
      if (!published.pool.isKnown) return { code: 'SERVFAIL' };
      const answer = this.#ofPool(question, labels.slice(0, depth).join('.'), published, flow);
      if (answer !== undefined) return answer;
    }
    // Resolvers take NXDOMAIN to deny all names below as well (RFC 8020).
    const hasNamesBelow = [...this.#pools.keys()].some((poolName) => isWithin(poolName, name));
    return { code: hasNamesBelow ? 'NOERROR' : 'NXDOMAIN', authorities: [this.#soa()] };
  }

  /** @param prefix what the question has before the pool's name @returns undefined if there is no such name */
  #ofPool(
    { name, type }: Question,
    prefix: string,
    published: PublishedPool,
    flow: string | undefined,
  ): ZoneAnswer | undefined {
    const { servers } = published.pool.balancer;
    if (prefix === '') {
      if (type === 'SRV') return this.#services(name, published.name, servers, flow);
      return type === 'A' || type === 'AAAA' ? this.#poolAddresses(name, type, published) : this.#found([]);
    }
    const [, service, protocol] = /^(_[^.]+\.)?_(tcp|udp|sctp)$/.exec(prefix) ?? [];
    if (protocol !== undefined) {
      const offering = servers.filter((server) => server.protocol === protocol);
      return this.#services(
        name,
        published.name,
        service !== undefined && type === 'SRV' ? offering : [],
        flow,
      );
    }
    const named = this.#byLabel(servers).get(prefix);
    if (named === undefined) return undefined;
    return this.#found(this.#addresses(name, named).filter((record) => record.type === type));
  }

  /** The addresses of the servers that are not standbys. The server whose turn it is comes first. */
  #poolAddresses(name: string, type: AddressType, { pool, paces, weightedTurns }: PublishedPool): ZoneAnswer {
    const { balancer } = pool;
    if (!balancer.servers.some((server) => hasAddress(server, type))) return this.#found([]);
    const best = Math.max(...balancer.servers.map(priorityOf));
    const active = balancer.servers.filter((server) => priorityOf(server) === best);
    const ofType = active.filter((server) => hasAddress(server, type));
    // Clients ask for A and AAAA together. If both took a turn of the policy, every second server would never be first.
    const followsPolicy = type === 'A' || !balancer.servers.some((server) => hasAddress(server, 'A'));
    const takeTurn = (): Server | undefined => {
      const selected = followsPolicy ? balancer.select() : undefined;
      if (selected !== undefined && hasAddress(selected, type)) return selected;
      return weightedTurns[type].select(ofType, shareOf);
    };
    const turns = causesRepeats(name, active) ? paces[type].nextTurns(active.length) : 1;
    const first = Array.from({ length: turns }, takeTurn).at(-1);
    const { servers, advance } = this.#rotation.rotate(active, `${name.toLowerCase()} ${type}`);
    const records = this.#addresses(name, first === undefined ? servers : [first, ...servers]);
    return { ...this.#found(records.filter((record) => record.type === type)), rotate: advance };
  }

  #services(
    name: string,
    poolName: string,
    servers: readonly Server[],
    flow: string | undefined,
  ): ZoneAnswer {
    const rotated = this.#rotation.rotate(servers, `${name.toLowerCase()} SRV`, flow);
    const priorities = [...new Set(servers.map(priorityOf))].sort((one, other) => other - one);
    const largest = Math.max(...servers.map(shareOf));
    const targets = new Map<string, Answer[]>();
    const records = rotated.servers.map((server) => {
      const target = `${serverLabel(server)}.${poolName}`;
      targets.set(target, this.#addresses(target, [server]));
      const priority = priorities.indexOf(priorityOf(server));
      // HAProxy ignores priorities, but leaves a server with weight 0 alone.
      const weight = priority > 0 ? 0 : Math.ceil(maxWeight * (shareOf(server) / largest));
      return { priority, weight, port: server.port, target };
    });
    records.sort((one, other) => one.priority - other.priority); // the best survive a truncation
    const answers = records.map((data): Answer => ({ type: 'SRV', name, ttl: this.#ttl, data }));
    return {
      ...this.#found(answers),
      additionals: [...targets.values()].flat(),
      rotate: rotated.advance,
    };
  }

  /** HAProxy asks each second for every SRV target whose address did not fit into the answer, which can be hundreds. */
  #byLabel(servers: readonly Server[]): ReadonlyMap<string, readonly Server[]> {
    const known = this.#labels.get(servers);
    if (known !== undefined) return known;
    const byLabel = new Map<string, Server[]>();
    for (const server of servers)
      for (const label of [serverLabel(server), machineLabel(server)]) {
        byLabel.getOrInsert(label, []).push(server);
      }
    this.#labels.set(servers, byLabel);
    return byLabel;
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

/** Whether resolvers ask more than once for these addresses: again over TCP, or with a larger buffer. */
function causesRepeats(name: string, servers: readonly Server[]): boolean {
  const hosts = new Set(servers.flatMap((server) => server.hosts));
  // The question has the name, with a byte before and after it, a type and a class.
  const emptyBytes = headerBytes + name.length + 6;
  const answerBytes = { A: emptyBytes, AAAA: emptyBytes };
  for (const host of hosts) answerBytes[typeOf(host)] += recordBytes[typeOf(host)];
  const storedBytes = hosts.size * glibcBuffer.addressBytes + name.length + glibcBuffer.spareBytes;
  return Math.max(answerBytes.A, answerBytes.AAAA) > plainUdpBytes || storedBytes > glibcBuffer.sizeBytes;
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

function hasAddress({ hosts }: Server, type: AddressType): boolean {
  return hosts.some((host) => typeOf(host) === type);
}

function typeOf(host: string): AddressType {
  return host.includes(':') ? 'AAAA' : 'A';
}

function isWithin(name: string, domain: string): boolean {
  return name === domain || name.endsWith(`.${domain}`);
}

function isDomainName(name: string): boolean {
  return name.length <= maxNameLength && name.split('.').every((label) => /^[a-z\d][\w-]{0,62}$/.test(label));
}
