// The faults of a run, drawn from its seed.
import { Draw } from './draw.ts';

export const transports = ['tls', 'tcp', 'sctp-udp'] as const;
export type Transport = (typeof transports)[number];

/** With 'commits', all pools have sessions with commits. Otherwise there are calls, HTTP requests, pings and jobs. */
export type Traffic = 'mixed' | 'commits';

export const hosts = [1, 2, 3] as const;
export const slowHost = 3;
/** Each host has a server of each. */
export const services = ['carts', 'payments', 'files', 'ping-pong'] as const;
export const clientHosts = [1, 2] as const;
/** With 'commits', it has the client that resumes its sessions after a kill. */
export const collectorHost = 2;
export const collectorKillsPerRound = 12;
/** Nothing is killed there but the registrar, so that growth has time to show. */
const lastingHost = 1;
/** Has the proxy and the gateway, which its client uses. */
export const frontHost = lastingHost;

/** On TLS, `rserpool run` is on the lasting host, and these take its jobs. So a fault of its own line cuts it off from both. */
export const machineHosts = (transport: Transport): readonly number[] => (transport === 'tls' ? [2, 3] : []);
export const runHost = lastingHost;

export type ProcessFaultKind = 'kill' | 'replace' | 'stop' | 'slow' | 'restart' | 'drain' | 'throw' | 'hang';
export type LineFaultKind = 'throttle' | 'cut' | 'cut-inward' | 'cut-outward' | 'loss' | 'corrupt' | 'reset';

export type Fault = { readonly atMs: number; readonly durationMs: number } & (
  | {
      readonly on: 'server' | 'registrar' | 'client' | 'machine';
      readonly kind: ProcessFaultKind;
      readonly member: string;
    }
  | { readonly on: 'line'; readonly kind: LineFaultKind; readonly host: number }
  | { readonly on: 'all registrars'; readonly kind: 'kill' }
);

/** Faults that follow each other. The tracks of a round run side by side, and have no target in common. */
export type Track = readonly Fault[];

const roundMs = 120_000;
/** The end of a round has no faults, so that none of its own excuses anything in the next one. */
export const calmMs = 15_000;
/** Clients have just begun when the first round does. */
const leadMs = 2_000;
/** All registrars are down for a part of this time. The rest shows what their return does. */
const outageSlotMs = 25_000;

export function lineFaults(transport: Transport): readonly LineFaultKind[] {
  const common = ['throttle', 'cut', 'cut-inward', 'cut-outward', 'loss'] as const;
  // Nothing protects plain TCP from a wrong bit, and UDP has no resets.
  const own = { tls: ['corrupt', 'reset'], tcp: ['reset'], 'sctp-udp': ['corrupt'] } as const;
  return [...common, ...own[transport]];
}

/** Each round has every kind of fault. Times count from the start of their round. */
export function schedule(
  transport: Transport,
  seed: number,
  minutes: number,
  traffic: Traffic = 'mixed',
): readonly (readonly Track[])[] {
  const rounds = Math.ceil((minutes * 60_000) / roundMs);
  return Array.from({ length: rounds }, (_, round) => {
    const leftMs = minutes * 60_000 - round * roundMs;
    // The registrar that lasts does so in the second half.
    const tracks = roundOf(
      new Draw(seed, `round ${round}`),
      { transport, traffic },
      round,
      round < rounds / 2,
    );
    return tracks.map((track) => track.filter(({ atMs }) => atMs < leftMs));
  });
}

interface Slot<Kind> {
  readonly kind: Kind;
  readonly atMs: number;
  readonly durationMs: number;
}

/** One fault of each kind, in random order, from `startMs` to the calm end of the round. */
function drawSlots<Kind extends string>(draw: Draw, kinds: readonly Kind[], startMs: number): Slot<Kind>[] {
  const slotMs = Math.floor((roundMs - calmMs - startMs) / kinds.length);
  return draw.shuffled(kinds).map((kind, index) => {
    const longestMs = Math.min(14_000, slotMs - 2_000);
    // A line must be slow for longer than any timeout for silence, and a stop or a bad handler is most telling if it lasts as long.
    const durationMs = draw.integer(
      ['throttle', 'stop', 'throw', 'hang'].includes(kind) ? 8_000 : 2_000,
      longestMs,
    );
    return { kind, atMs: startMs + index * slotMs + draw.integer(0, longestMs - durationMs), durationMs };
  });
}

function roundOf(
  draw: Draw,
  { transport, traffic }: { readonly transport: Transport; readonly traffic: Traffic },
  round: number,
  hasOutage: boolean,
): readonly Track[] {
  const afterOutageMs = leadMs + outageSlotMs;
  // In every other round nothing else happens during the outage, so that nothing excuses a pause.
  const fromMs = hasOutage && round % 2 === 0 ? afterOutageMs : leadMs;
  const slots = <Kind extends string>(kinds: readonly Kind[], startMs = fromMs): Slot<Kind>[] =>
    drawSlots(draw, kinds, startMs);
  const hostFor = (kind: ProcessFaultKind, among: readonly number[] = hosts): number =>
    draw.oneOf(among.filter((host) => host !== lastingHost || ['stop', 'slow', 'drain'].includes(kind)));
  const servers = (among: readonly string[]): Track =>
    slots<ProcessFaultKind>(['kill', 'stop', 'slow', 'restart', 'drain']).map((slot) => ({
      ...slot,
      on: 'server',
      member: `${draw.oneOf(among)}-${hostFor(slot.kind)}`,
    }));
  const outage: Fault = {
    on: 'all registrars',
    kind: 'kill',
    atMs: leadMs,
    durationMs: draw.integer(8_000, 15_000),
  };
  const registrars = slots<ProcessFaultKind>(
    ['kill', 'replace', 'stop', 'slow', 'restart'],
    hasOutage ? afterOutageMs : leadMs,
  ).map((slot): Fault => ({ ...slot, on: 'registrar', member: `registrar-${hostFor(slot.kind)}` }));
  const machines = machineHosts(transport);
  const tracks: Track[] = [
    hasOutage ? [outage, ...registrars] : registrars,
    servers(['files']),
    servers(services.filter((service) => service !== 'files')),
    slots(lineFaults(transport)).map((slot) => ({
      ...slot,
      on: 'line',
      host: slot.kind === 'throttle' ? slowHost : draw.oneOf(hosts),
    })),
    slots<ProcessFaultKind>(['kill', 'stop']).map((slot) => ({
      ...slot,
      on: 'client',
      member: `client-${hostFor(slot.kind, clientHosts)}`,
    })),
    slots<ProcessFaultKind>(machines.length === 0 ? [] : ['kill', 'stop']).map((slot) => ({
      ...slot,
      on: 'machine',
      member: `machine-${draw.oneOf(machines)}`,
    })),
    // Only the handlers are bad, in whichever process has that name meanwhile.
    slots<ProcessFaultKind>(['throw', 'hang']).map((slot) => ({
      ...slot,
      on: 'server',
      member: `carts-${draw.oneOf(hosts)}`,
    })),
  ];
  if (traffic === 'mixed') return tracks;
  // Every server has faults, since sessions would otherwise gather at the healthy one.
  const chainServers = hosts.map((host): Track =>
    slots<ProcessFaultKind>(
      host === lastingHost ? ['stop', 'drain', 'drain'] : ['kill', 'kill', 'stop', 'restart', 'drain'],
    ).map((slot) => ({ ...slot, on: 'server', member: `chains-${host}` })),
  );
  return [
    ...tracks.filter((track) => track.every(({ on }) => on !== 'server' && on !== 'machine')),
    ...chainServers,
    collectorKills(draw, fromMs),
  ];
}

/** The collector is back within a second, while the servers may still hold the sessions of its last life. */
function collectorKills(draw: Draw, startMs: number): Track {
  return drawSlots(draw, Array<'kill'>(collectorKillsPerRound).fill('kill'), startMs).map((slot) => ({
    ...slot,
    durationMs: draw.integer(0, 1_000),
    on: 'client',
    member: `collector-${collectorHost}`,
  }));
}

export function faultText(fault: Fault): string {
  const target =
    fault.on === 'line' ? `the line of host ${fault.host}` : 'member' in fault ? fault.member : fault.on;
  return `${fault.kind} ${target}`;
}
