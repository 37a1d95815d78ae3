import type { AdmissionControl, RefusalReason, ServerUse } from './admission/admission-control.ts';
import type { Role } from './recovery/partnership.ts';
import { isOver } from './sessions/call.ts';
import type { Call, SipServer } from './sessions/call.ts';

/** What a dispatcher does, for those who operate it. */
export interface DispatcherStatus {
  /** Only the active one takes calls. */
  readonly role: Role;
  readonly pool: string;
  /** The part of the time in which it is busy. */
  readonly load: number;
  readonly servers: readonly ServerStatus[];
  /** Streams of all calls, such as their audio. */
  readonly streams: number;
  /** Calls that were refused since the start, by reason. */
  readonly refused: Readonly<Record<RefusalReason, number>>;
}

export interface ServerStatus extends ServerUse, SipServer {
  /** One that has left the pool gets no new calls, but keeps those that it has. */
  readonly state: 'works' | 'full' | 'dead' | 'left';
  /** Calls that nobody has answered yet. */
  readonly ringing: number;
}

/**
 * The servers of the pool, and those that have left it and still have calls.
 * @param isDead whether a server does not answer
 */
export function serverStatus(
  pool: readonly (SipServer & Pick<ServerUse, 'load'>)[],
  calls: Iterable<Call>,
  admission: AdmissionControl,
  isDead: (elementId: number) => boolean,
): readonly ServerStatus[] {
  const statuses = new Map(
    pool.map((server): [number, Counted] => {
      const state = isDead(server.elementId) ? 'dead' : 'works';
      return [server.elementId, { ...server, state, ringing: 0, talking: 0 }];
    }),
  );
  for (const call of calls) {
    if (isOver(call)) continue;
    const { server, state } = call;
    const status = statuses.get(server.elementId) ?? {
      ...{ ...server, state: 'left', load: undefined, ringing: 0, talking: 0 },
    };
    statuses.set(server.elementId, status);
    status[state === 'established' ? 'talking' : 'ringing']++;
  }
  return [...statuses.values()].map((status) => {
    const hasRoom = admission.hasRoom(status.elementId, status.ringing + status.talking);
    return status.state === 'works' && !hasRoom ? { ...status, state: 'full' } : status;
  });
}

type Counted = Omit<ServerStatus, 'ringing' | 'talking'> & { ringing: number; talking: number };
