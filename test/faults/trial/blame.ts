// Decides whether a fault accounts for what a process has reported. README.md has the rules.
import type { Mishap, Proxied, TimedReport } from './events.ts';
import { clientHosts, hosts } from './schedule.ts';
import type { Fault, Transport } from './schedule.ts';
import { outageMs } from './traffic/examiner.ts';
import { gatewayPool } from './traffic/http-episodes.ts';

/** So long after a fault, a connection may still end through it: the heartbeat timeout, and the interval before it. */
const aftermathMs = 12_000;
const keptUploadBytes = 16 * 1_048_576;
/** A client reports a crowd once in this time. */
const crowdIntervalMs = 1_000;
/** The pools whose silence is judged. Behind the gateway, a few calls can all wait at one busy server. */
const watchedPools = ['carts', 'files', 'folders'];
/** Of a client's small, steady calls, so many may fail at a server that throws: three to find it out, one after each penalty, and as many again. */
const maxProbes = 10;

export interface Span {
  readonly fromMs: number;
  /** Infinity while it lasts. */
  toMs: number;
}

/** A process, in all its lives. */
export interface Party {
  readonly name: string;
  readonly host: number;
}

/** What has happened in a run. */
export interface History {
  readonly transport: Transport;
  readonly faults: (Span & { readonly fault: Fault })[];
  readonly reports: { readonly by: Party; readonly report: TimedReport }[];
  /** By identifier. `toMs` is the time when its process was told to end, or Infinity. */
  readonly elements: Map<number, { readonly server: Party; toMs: number }>;
}

export interface Problem extends Span {
  readonly text: string;
}

export function overlaps(cause: Span, effect: Span, afterMs = aftermathMs): boolean {
  return cause.fromMs <= effect.toMs && effect.fromMs <= cause.toMs + afterMs;
}

/** The reports that nothing accounts for. Of the like mishaps of an episode, only the first. */
export function unexcused(history: History): readonly Problem[] {
  const seen = new Set<string>();
  const causes = causesIn(history);
  const arrivals = new Map<string, Party[]>();
  for (const { by, report } of history.reports)
    if (report.event === 'arrived') arrivals.set(report.id, [...(arrivals.get(report.id) ?? []), by]);
  const problems = history.reports.flatMap(({ by, report }) => {
    if (!('sinceMs' in report)) return [];
    const span = { fromMs: report.sinceMs, toMs: report.atMs };
    const around = new Circumstances(causes, span);
    const text =
      report.event === 'proxied'
        ? proxyComplaint(around, by, report, arrivals.get(report.id) ?? [])
        : complaint(around, by, report);
    const key =
      report.event === 'mishap'
        ? `${report.episode} ${report.kind} ${report.code}`
        : `${span.fromMs} ${text}`;
    if (text === undefined || seen.has(key)) return [];
    seen.add(key);
    return { ...span, text: `${by.name}: ${text}` };
  });
  return [...problems, ...unavoided(history)];
}

/** Clients that have gone on calling a server that throws, although the others were well. */
function unavoided(history: History): readonly Problem[] {
  const causes = causesIn(history);
  return history.faults.flatMap(({ fault, ...span }) =>
    (fault.kind === 'throw' ? clientHosts : []).flatMap((host) => {
      const { length } = history.reports.filter(({ by, report }) => {
        if (by.host !== host || report.event !== 'mishap' || report.code !== 'failed') return false;
        const call = { fromMs: report.sinceMs, toMs: report.atMs };
        return (
          /knock|glance/.test(report.episode) &&
          overlaps(span, call, 0) &&
          !new Circumstances(causes, call).maySilence(by, report.pool)
        );
      });
      return length > maxProbes
        ? {
            ...span,
            text: `client-${host}: ${length} small calls have failed at one server, allowed ${maxProbes}`,
          }
        : [];
    }),
  );
}

/** How many calls have run out of time only through the trial's own bursts, without any fault. */
export function crowdedOut(history: History): number {
  const causes = causesIn(history);
  return history.reports.filter(({ by, report }) => {
    if (report.event !== 'mishap' || !isLate(report)) return false;
    const around = new Circumstances(causes, { fromMs: report.sinceMs, toMs: report.atMs });
    return !around.mayDelay(by, servicesOf(report)) && around.isCrowded(report.pool);
  }).length;
}

/** The share of the time from the first fault to the end of the last in which nothing would have excused an outage, over all clients and pools. */
export function armedShare(history: History): number {
  const causes = causesIn(history);
  const endMs = Math.max(...history.faults.map(({ fromMs, toMs }) => (toMs === Infinity ? fromMs : toMs)));
  const armed: boolean[] = [];
  for (let atMs = Math.min(...history.faults.map(({ fromMs }) => fromMs)); atMs < endMs; atMs += 1_000) {
    const around = new Circumstances(causes, { fromMs: atMs, toMs: atMs + outageMs });
    for (const host of clientHosts)
      for (const pool of watchedPools) armed.push(!around.maySilence({ name: `client-${host}`, host }, pool));
  }
  return armed.filter(Boolean).length / Math.max(1, armed.length);
}

/** Leaves out the reports that excuse nothing, since each mishap searches the rest. */
function causesIn(history: History): History {
  const reports = history.reports.filter(
    ({ report }) => report.event === 'starved' || report.event === 'crowd',
  );
  return { ...history, reports };
}

/** `files` for the server `files-2`. */
function kindOf(name: string): string {
  return name.replace(/-\d+$/, '');
}

/** The kind of process that serves a pool. */
function serviceOf(pool: string): string {
  return pool === 'folders' ? 'files' : pool === gatewayPool ? 'carts' : pool;
}

/** The kinds of process that a call passes through. */
function servicesOf({ pool, isOrder }: Mishap): readonly string[] {
  return [
    serviceOf(pool),
    ...(pool === gatewayPool ? ['gateway'] : []),
    ...(isOrder === true ? ['payments'] : []),
  ];
}

/**
 * Whether a call has run out of time. A server says `overloaded` if it foresees that.
 * Streams have no timeout, but a server may reject one before its first item.
 */
function isLate({ kind, code, receivedItems }: Mishap): boolean {
  if (kind !== 'lost') return false;
  if (receivedItems !== undefined) return code === 'overloaded' && receivedItems === 0;
  return code === 'timeout' || code === 'overloaded';
}

/** @param servers those at which the request has arrived */
function proxyComplaint(
  around: Circumstances,
  client: Party,
  { id, method, outcome }: Proxied,
  servers: readonly Party[],
): string | undefined {
  const names = servers.map(({ name }) => name).join(', ') || 'no server';
  const text = `${method} ${id} through the proxy has reached ${names}, and its outcome is '${outcome}'`;
  // A POST is never repeated, and 503 says that no server has seen it.
  if (method === 'POST' && servers.length > (outcome === 503 ? 0 : 1)) return text;
  if (outcome === 'right') return servers.length > 0 ? undefined : text;
  if (outcome === 'wrong' || outcome === 'stuck') return text;
  if (around.hasStalled(client, 'proxy')) return undefined;
  if (outcome !== 'reset' && ![502, 503, 504].includes(outcome)) return text;
  // Which servers the proxy has tried in vain is unknown. But one that it has reached, and that works, must have been heard.
  const all = [...around.history.elements.values()].map(({ server }) => server);
  const isExcused =
    servers.length > 0
      ? servers.every((server) => around.mayFail(client, server))
      : all.some((server) => server.name.startsWith('files') && around.mayFail(client, server));
  return isExcused ? undefined : text;
}

function complaint(around: Circumstances, client: Party, report: TimedReport): string | undefined {
  if (report.event === 'left') {
    const { elementId, reason } = report;
    const element = around.history.elements.get(elementId);
    if (element === undefined) return `left the unknown server ${elementId}`;
    const { server, toMs } = element;
    if (toMs <= report.atMs || around.mayPart(client, server)) return undefined;
    // A server sends a session away if its calls would not be in time.
    const service = kindOf(server.name);
    if (reason === 'rejected' && (around.isCrowded(service) || around.mayFail(client, server)))
      return undefined;
    return `left the healthy server ${server.name} (${elementId}) as '${reason}'`;
  }
  if (report.event === 'outage') {
    return !watchedPools.includes(report.pool) || around.maySilence(client, report.pool)
      ? undefined
      : `no answer from the healthy pool ${report.pool} for ${report.atMs - report.sinceMs} ms`;
  }
  if (report.event === 'left-in-haste') {
    const hasDeafPeer = around.faults.some(
      (fault) =>
        fault.on === 'all registrars' ||
        fault.on === 'line' ||
        (fault.on === 'registrar' && fault.member !== client.name),
    );
    return hasDeafPeer ? undefined : 'could not leave in order';
  }
  if (report.event !== 'mishap') return undefined;
  const { kind, episode, code, uploadBytes = 0, text } = report;
  if (isLate(report) && (around.mayDelay(client, servicesOf(report)) || around.isCrowded(report.pool)))
    return undefined;
  const servers = [...around.history.elements.values()].map(({ server }) => server);
  const mayLoseServer = servers.some(
    (server) => server.name.startsWith('files') && around.mayPart(client, server),
  );
  if (code === 'upload-lost' && uploadBytes > keptUploadBytes && mayLoseServer) return undefined;
  // No fault makes a step throw.
  if (code === 'failed' && !text.includes('unfinished') && around.hasThrown(serviceOf(report.pool)))
    return undefined;
  // The gateway gives the head of a request only some seconds.
  if (code === 'hung-up' && around.hasStalled(client, 'gateway')) return undefined;
  // Only these faults break one connection after the other.
  if (code === 'gave-up' && around.faults.some(({ kind }) => kind === 'corrupt' || kind === 'reset'))
    return undefined;
  return `${kind} in '${episode}': ${text}`;
}

/** What happened during a time, or shortly before it. */
class Circumstances {
  readonly history: History;
  readonly faults: readonly Fault[];
  readonly #span: Span;

  constructor(history: History, span: Span) {
    this.history = history;
    this.#span = span;
    this.faults = history.faults.filter((fault) => overlaps(fault, span)).map(({ fault }) => fault);
  }

  hasStarved(isWanted: (party: Party) => boolean, afterMs?: number): boolean {
    return this.history.reports.some(
      ({ by, report }) =>
        report.event === 'starved' &&
        isWanted(by) &&
        overlaps({ fromMs: report.sinceMs, toMs: report.atMs }, this.#span, afterMs),
    );
  }

  /** Whether this client, or else any, has sent a burst to the servers of this pool. Only orders reach the payments. */
  isCrowded(pool: string, client?: Party): boolean {
    const service = pool === 'payments' ? 'carts' : serviceOf(pool);
    return this.history.reports.some(
      ({ by, report }) =>
        report.event === 'crowd' &&
        by.name === (client ?? by).name &&
        serviceOf(report.pool) === service &&
        overlaps({ fromMs: report.atMs, toMs: report.atMs }, this.#span, crowdIntervalMs),
    );
  }

  /** Whether a call through these kinds of process may have been held up. Each line leads to a server of each kind. */
  mayDelay(client: Party, services: readonly string[]): boolean {
    const isOnWay = (name: string): boolean => name === client.name || services.includes(kindOf(name));
    return (
      this.faults.some((fault) => fault.on === 'line' || ('member' in fault && isOnWay(fault.member))) ||
      this.hasStarved(({ name }) => isOnWay(name))
    );
  }

  hasThrown(service: string): boolean {
    return this.history.faults.some(
      ({ fault, ...span }) =>
        fault.kind === 'throw' && kindOf(fault.member) === service && overlaps(span, this.#span, 0),
    );
  }

  /**
   * Whether the client may have heard nothing from a whole pool. One bad server, or one behind a bad line, is not enough: the client has to
   * find the others. Only what breaks the client's connections unnoticed has an aftermath.
   */
  maySilence(client: Party, pool: string): boolean {
    const isOut = (host: number): boolean => {
      const server = `${serviceOf(pool)}-${host}`;
      const harms = ({ fault, ...span }: History['faults'][number]): boolean => {
        if (fault.on !== 'line')
          return 'member' in fault && fault.member === server && overlaps(span, this.#span, 0);
        const isBetween = host !== client.host && (fault.host === host || fault.host === client.host);
        return isBetween && overlaps(span, this.#span, fault.kind === 'throttle' ? 0 : aftermathMs);
      };
      return this.history.faults.some(harms) || this.hasStarved(({ name }) => name === server, 0);
    };
    return (
      hosts.filter(isOut).length > 1 ||
      this.faults.some((fault) => 'member' in fault && fault.member === client.name) ||
      // On a busy host, SCTP carries so little that a burst fills the client's queues to all servers.
      (this.history.transport === 'sctp-udp' && this.isCrowded(pool, client)) ||
      this.hasStarved(({ name }) => name === client.name)
    );
  }

  /** Whether the client, or the proxy or gateway on its host, has stood still. */
  hasStalled(client: Party, front: 'proxy' | 'gateway'): boolean {
    return (
      this.faults.some((fault) => fault.on === 'client' && fault.member === client.name) ||
      this.hasStarved(({ name }) => name === client.name || name === `${front}-${client.host}`)
    );
  }

  /** Whether a request through the proxy may have failed at this server. The proxy has a timeout, so what is slow counts too. */
  mayFail(client: Party, server: Party): boolean {
    const slows = (fault: Fault): boolean =>
      fault.on === 'line'
        ? fault.kind === 'throttle' && fault.host === server.host
        : 'member' in fault && fault.member === server.name;
    return this.mayPart(client, server) || this.faults.some(slows);
  }

  /** Whether something may have ended the connection between the two. What is only slow must not. */
  mayPart(client: Party, server: Party): boolean {
    const isEither = (name: string): boolean => name === client.name || name === server.name;
    const parts = (fault: Fault): boolean => {
      if (['slow', 'throttle', 'throw', 'hang'].includes(fault.kind)) return false;
      if (fault.on !== 'line') return 'member' in fault && isEither(fault.member);
      return client.host !== server.host && (fault.host === client.host || fault.host === server.host);
    };
    return this.faults.some(parts) || this.hasStarved(({ name }) => isEither(name));
  }
}
