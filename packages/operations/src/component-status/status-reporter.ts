import { createSocket } from 'node:dgram';
import type { Socket } from 'node:dgram';
import { once } from 'node:events';
import { hostname } from 'node:os';
import type { Log, PoolUser } from '@rserpool/pool';
import { beginsEpisode } from '@rserpool/runtime';
import {
  type ComponentAssociation,
  ComponentGroup,
  type ComponentId,
  encodeComponentStatus,
  fullWorkload,
  type MessageTransport,
} from '@rserpool/wire';

/** Associations that a status report names; it is one datagram. */
const maxReportedAssociations = 1_000;

/** The component at the other end of an association. RSPLIB's map draws a line to it, and colours it by the payload protocol. */
export interface AssociationStatus {
  readonly group: keyof typeof ComponentGroup;
  readonly id: number;
  readonly protocol: MessageTransport['protocol'];
  readonly payloadProtocolId: number;
}

/** The status that a component reports. */
export interface ComponentStatus {
  /** Free text. */
  readonly text: string;
  /** From 0 to 1; undefined if unknown. */
  readonly workload: number | undefined;
  readonly associations: readonly AssociationStatus[];
}

/** Where status reports go. */
export interface UdpAddress {
  readonly host: string;
  readonly port: number;
}

export interface StatusReporterOptions {
  readonly server: UdpAddress;
  readonly intervalMs: number;
  readonly sender: ComponentId;
  readonly log: Log;
  status(): ComponentStatus;
}

export interface StatusReporter {
  /** Sends a final report, and stops. */
  stop(): Promise<void>;
}

/** Reports a component's status now, and then every `intervalMs`. If sending fails, it logs the error and continues. */
export function reportStatus(options: StatusReporterOptions): StatusReporter {
  const { server, intervalMs, sender, log } = options;
  const startMs = performance.now();
  const durations = new Durations();
  const onError = (error: unknown): void => {
    const { code = '', message } = error as NodeJS.ErrnoException;
    if (beginsEpisode(log, `status report ${code}`)) log('warn', 'status report failed', { error: message });
  };
  let opening: Promise<Socket | undefined> | undefined;
  const open = (): Promise<Socket | undefined> =>
    openSocket(server).then(
      (socket) => socket.on('error', onError),
      (thrown: unknown) => {
        opening = undefined; // the next report tries a new socket
        onError(thrown);
        return undefined;
      },
    );
  const send = async (final: boolean): Promise<void> => {
    const { text, workload, associations } = options.status();
    const report = encodeComponentStatus({
      type: 'report',
      final,
      sender,
      timeUs: BigInt(Math.round((performance.now() - startMs) * 1000)),
      reportIntervalUs: intervalMs * 1000,
      location: `${hostname()} ${process.pid}`,
      status: text,
      workload: workload === undefined ? undefined : Math.round(Math.min(workload, 1) * fullWorkload),
      associations: durations.of(associations.slice(0, maxReportedAssociations)),
    });
    const socket = await (opening ??= open());
    if (socket === undefined) return;
    await new Promise<void>((resolve) => {
      socket.send(report, server.port, server.host, (error) => {
        if (error !== null) onError(error);
        resolve();
      });
    });
  };
  void send(false);
  const timer = setInterval(() => void send(false), intervalMs);
  return {
    async stop(): Promise<void> {
      clearInterval(timer);
      await send(true);
      (await opening)?.close();
    },
  };
}

/** Node never calls back for a send on a socket that it then cannot bind, so this binds first. */
async function openSocket({ host }: UdpAddress): Promise<Socket> {
  const socket = createSocket({ type: host.includes(':') ? 'udp6' : 'udp4' });
  try {
    const listening = once(socket, 'listening');
    socket.bind({ port: 0, exclusive: true });
    await listening;
    return socket;
  } catch (thrown) {
    socket.close();
    throw thrown;
  }
}

/**
 * Reports the sessions of a pool user if there is a `statusServer`. Pool users have no identifier, so it gets a random one.
 * @param text what it does. Default: the number of its sessions
 */
export function reportUserStatus(
  user: PoolUser,
  payloadProtocolId: number,
  {
    statusServer,
    statusInterval,
  }: { readonly statusServer: UdpAddress | undefined; readonly statusInterval: number },
  log: Log,
  text?: () => string,
): StatusReporter | undefined {
  if (statusServer === undefined) return undefined;
  const object = BigInt(Math.floor(Math.random() * Number.MAX_SAFE_INTEGER));
  return reportStatus({
    ...{ server: statusServer, intervalMs: statusInterval, log },
    sender: { group: ComponentGroup.poolUser, object },
    status: () => {
      const elements = [...user.sessions].flatMap(({ state }) => state.element ?? []);
      return {
        text: text?.() ?? sessionsText(elements.length),
        workload: undefined,
        associations: elements.map(({ elementId, transport: { protocol } }) => ({
          ...{ group: 'poolElement', id: elementId, protocol, payloadProtocolId },
        })),
      };
    },
  });
}

export function sessionsText(count: number): string {
  return `${count} ${count === 1 ? 'session' : 'sessions'}`;
}

const ipProtocols = { sctp: 132, tcp: 6 } as const;

/** Notices from report to report how long associations have been up. */
class Durations {
  #sinceMs: ReadonlyMap<string, number> = new Map();

  of(associations: readonly AssociationStatus[]): readonly ComponentAssociation[] {
    const nowMs = performance.now();
    const sinceMs = new Map<string, number>();
    const reported = associations.map(({ group, id, protocol, payloadProtocolId }) => {
      const key = `${group} ${id}`;
      const upSinceMs = this.#sinceMs.get(key) ?? nowMs;
      sinceMs.set(key, upSinceMs);
      return {
        receiver: { group: ComponentGroup[group], object: BigInt(id) },
        durationUs: BigInt(Math.round((nowMs - upSinceMs) * 1000)),
        flags: 0,
        protocolId: ipProtocols[protocol],
        payloadProtocolId,
      };
    });
    this.#sinceMs = sinceMs;
    return reported;
  }
}
