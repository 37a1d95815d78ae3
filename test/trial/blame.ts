// Decides whether a fault accounts for what a process has reported. docs/testing.md has the rules.
import type { Proxied, TimedReport } from './events.ts';
import type { Fault } from './schedule.ts';
import { gatewayPool } from './traffic/http-episodes.ts';

/** So long after a fault, a connection may still end through it: the heartbeat timeout, and the interval before it. */
const aftermathMs = 12_000;
const keptUploadBytes = 16 * 1_048_576;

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
  readonly faults: (Span & { readonly fault: Fault })[];
  readonly reports: { readonly by: Party; readonly report: TimedReport }[];
  /** By identifier. `toMs` is the time when its process was told to end, or Infinity. */
  readonly elements: Map<number, { readonly server: Party; toMs: number }>;
}

export interface Problem extends Span {
  readonly text: string;
}

export function overlaps(cause: Span, effect: Span): boolean {
  return cause.fromMs <= effect.toMs && effect.fromMs <= cause.toMs + aftermathMs;
}

/** The reports that nothing accounts for. Of the like mishaps of an episode, only the first. */
export function unexcused(history: History): readonly Problem[] {
  const seen = new Set<string>();
  const arrivals = new Map<string, Party[]>();
  for (const { by, report } of history.reports)
    if (report.event === 'arrived') arrivals.set(report.id, [...(arrivals.get(report.id) ?? []), by]);
  return history.reports.flatMap(({ by, report }) => {
    if (!('sinceMs' in report)) return [];
    const span = { fromMs: report.sinceMs, toMs: report.atMs };
    const around = new Circumstances(history, span);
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
    return `left the healthy server ${server.name} (${elementId}) as '${reason}'`;
  }
  if (report.event === 'outage') {
    const isExcused =
      // Its few calls can all wait at one busy server.
      report.pool === gatewayPool ||
      around.faults.some(({ on }) => on === 'server' || on === 'client' || on === 'line') ||
      around.hasStarved(({ name }) => !name.startsWith('registrar'));
    return isExcused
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
  const servers = [...around.history.elements.values()].map(({ server }) => server);
  const mayLoseServer = servers.some(
    (server) => server.name.startsWith('files') && around.mayPart(client, server),
  );
  if (code === 'upload-lost' && uploadBytes > keptUploadBytes && mayLoseServer) return undefined;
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

  hasStarved(isWanted: (party: Party) => boolean): boolean {
    return this.history.reports.some(
      ({ by, report }) =>
        report.event === 'starved' &&
        isWanted(by) &&
        overlaps({ fromMs: report.sinceMs, toMs: report.atMs }, this.#span),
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
      if (fault.kind === 'slow' || fault.kind === 'throttle') return false;
      if (fault.on !== 'line') return 'member' in fault && isEither(fault.member);
      return client.host !== server.host && (fault.host === client.host || fault.host === server.host);
    };
    return this.faults.some(parts) || this.hasStarved(({ name }) => isEither(name));
  }
}
