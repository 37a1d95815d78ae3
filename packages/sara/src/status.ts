import * as z from 'zod';
import type { AdmissionControl, ServerUse } from './admission/admission-control.ts';
import { healthKinds } from './availability/server-health.ts';
import type { Health } from './availability/server-health.ts';
import { roles } from './recovery/partner-messages.ts';
import { addressText, transports } from './sessions/address.ts';
import type { SipServer } from './sessions/call.ts';
import type { SessionCounts } from './sessions/session-counts.ts';

const counts = z.record(z.string(), z.number());

const serverSchema = z.object({
  host: z.string(),
  port: z.number(),
  transport: z.enum(transports).exactOptional(),
  elementId: z.number(),
  /** One that has left the pool gets no new calls, but keeps those that it has. 'dead' is any health but 'up'. */
  state: z.enum(['works', 'full', 'dead', 'left']),
  health: z.enum(healthKinds),
  /** Calls that nobody has answered yet. */
  ringing: z.number(),
  talking: z.number(),
  /** How much of the server is in use, from 0 to 1, as it said last. */
  load: z.number().optional(),
});

export const statusSchema = z.object({
  /** Only the active one takes calls. */
  role: z.enum(roles),
  /** Why it cannot take calls, such as a missing interface. Its role is 'starting' then. */
  obstacle: z.string().optional(),
  /** Missing without a second dispatcher. */
  partner: z.object({ state: z.enum([...roles, 'absent']), version: z.number().optional() }).optional(),
  /** Whether the standby, this one or the other, could take over without losing a call. */
  isStandbyReady: z.boolean(),
  /** Whether a standby has all calls. A relay for RTSP copies only sessions over UDP. */
  isReplicated: z.boolean(),
  /** The `host:port` at which it serves. */
  address: z.string(),
  pool: z.string(),
  /** The part of the time in which it is busy. */
  load: z.number(),
  servers: z.array(serverSchema).readonly(),
  /** Streams of all calls, such as their audio. */
  streams: z.number(),
  registrations: z.number(),
  /** By `host:port`, also of servers that have left the pool. */
  registrationsByServer: counts,
  subscriptions: z.number(),
  /** Answered calls whose phone has gone. They are not among those of `servers`. */
  abandonedCalls: z.number(),
  /** Since the start, by reason: calls that were refused, messages that went no further, and calls that have ended. */
  refused: z.object({
    'no-server': z.number(),
    'servers-full': z.number(),
    overload: z.number(),
    'no-port': z.number(),
  }),
  dropped: counts,
  ended: counts,
  /** Requests that have lost two servers, by method. */
  givenUp: counts,
});

/** What a dispatcher does, for those who operate it. */
export type DispatcherStatus = Readonly<z.infer<typeof statusSchema>>;
export type ServerStatus = Readonly<z.infer<typeof serverSchema>>;

/**
 * The servers of the pool, and those that have left it and still have calls.
 */
export function serverStatus(
  pool: readonly (SipServer & Pick<ServerUse, 'load'>)[],
  sessions: SessionCounts,
  admission: AdmissionControl,
  healthOf: (elementId: number) => Health,
): readonly ServerStatus[] {
  const statuses = new Map(
    pool.map((server): [number, ServerStatus] => {
      const health = healthOf(server.elementId);
      const state = health === 'up' ? 'works' : 'dead';
      return [server.elementId, { ...server, state, health, ringing: 0, talking: 0 }];
    }),
  );
  for (const { server, ringing, talking } of sessions.servers) {
    if (ringing + talking === 0) continue;
    const { elementId } = server;
    const left = { ...server, state: 'left', health: healthOf(elementId), load: undefined } as const;
    statuses.set(elementId, { ...(statuses.get(elementId) ?? left), ringing, talking });
  }
  return [...statuses.values()].map((status) => {
    const hasRoom = admission.hasRoom(status.elementId, status.ringing + status.talking);
    return status.state === 'works' && !hasRoom ? { ...status, state: 'full' } : status;
  });
}

/** By address, since a server gets another identifier when its `sara node` restarts. */
export function registrationsByServer(sessions: SessionCounts): Readonly<Record<string, number>> {
  const sums: Record<string, number> = {};
  for (const { server, registration } of sessions.servers)
    if (registration > 0) sums[addressText(server)] = (sums[addressText(server)] ?? 0) + registration;
  return sums;
}
