import type { Address, SipAddress } from './address.ts';
import type { Dialog } from './sip/dialog.ts';
import type { Description } from './sip/offer-answer.ts';
import type { HeaderField, TextMessage } from './text-message.ts';

/** A server of the pool. */
export interface SipServer extends SipAddress {
  readonly elementId: number;
}

/** The outside, with its phones and trunks, or the pool. Either may begin a call. */
export type Side = 'client' | 'server';
export const sides = ['client', 'server'] as const;

export function otherSide(side: Side): Side {
  return side === 'client' ? 'server' : 'client';
}

/** Where a side takes RTP and RTCP. */
export interface MediaAddresses {
  readonly rtp?: Address;
  readonly rtcp?: Address;
}

/** Where a side gets a stream: first where its SDP says, then where its packets really come from. */
export interface MediaEnd extends MediaAddresses {
  /** What its SDP says. */
  readonly announced?: MediaAddresses;
  /** It is behind NAT and has sent no RTP yet, which may then come from a host that no message names. */
  readonly firstSource?: 'nearby' | 'any';
  /** Where it was before it moved. Packets from there may be late, and it may move back. */
  readonly former?: Omit<MediaEnd, 'former'>;
}

/** A stream of a call, such as its audio. */
export interface Stream {
  /** The first of four ports of the dispatcher: RTP and RTCP of the client, RTP and RTCP of the server. */
  readonly port: number;
  readonly client: MediaEnd;
  readonly server: MediaEnd;
}

export const endReasons = [
  'client-bye',
  'server-bye',
  'cancelled',
  'rejected',
  'server-lost',
  'no-answer',
  'silence',
  'closed',
] as const;
export type EndReason = (typeof endReasons)[number];

/**
 * Whether the phone of an answered call is still there:
 * - 'reconnecting': it has no connection and sends no media, but may be back in a moment;
 * - 'disconnected': it has not come back in time;
 * - 'dialog-unknown': a device with its identity has registered, but says that it has no such call;
 * - 'peer-gone': it is there, but the phone on the call's other leg is not.
 */
export const presences = ['present', 'reconnecting', 'disconnected', 'dialog-unknown', 'peer-gone'] as const;
export type Presence = (typeof presences)[number];

/**
 * A session between one client and one server, with all its flows: a connection, or all that one initial SIP request has
 * made on one pass through the dispatcher. It is plain data, since the standby gets a copy of each.
 */
export interface Call {
  /** The Call-ID, or the client's address. */
  readonly id: string;
  /** Spirals and forks pass several times with one Call-ID. Default 0. */
  readonly leg?: number;
  /** What it is, if not a call. Only calls fill a server. */
  readonly kind?: 'subscription' | 'registration' | 'request';
  /** Who began it. Default 'client'. */
  readonly caller?: Side;
  /** 'open' until it is accepted or refused. One that is over is kept for messages that are sent again. */
  readonly state: 'open' | 'established' | 'refused' | 'ended';
  readonly server: SipServer;
  readonly client: SipAddress;
  /** Tags of the dialog that has the media (RFC 3261 section 12). */
  readonly clientTag: string;
  readonly serverTag: string;
  /** The server's Contact in that dialog; empty before it has said so. */
  readonly serverUri: string;
  readonly streams: readonly Stream[];
  /** Its media goes around the dispatcher. That holds to its end, whatever options a successor has. */
  readonly isBypassed?: boolean;
  /** Headers of the first request, to answer it, or to hang up, in place of a dead server. */
  readonly request: readonly HeaderField[];
  /** Its Request-URI, and its SDP. */
  readonly uri?: string;
  readonly offer?: Description;
  /** One for each fork that has answered. */
  readonly dialogs?: readonly Dialog[];
  /** Servers that have refused the first request, or were too slow. */
  readonly tried?: readonly SipServer[];
  /** The client is a phone, which is reached the way it came, whatever its Contact says. */
  readonly isFlow?: boolean;
  /** Default 'present'. */
  readonly presence?: Presence;
  /** When the presence last became 'reconnecting', in milliseconds since 1970. */
  readonly missedAtMs?: number;
  /** It should have audio, but no media has come for about a minute. */
  readonly isSilent?: boolean;
  /** The Call-ID of the phone's REGISTER when the leg began. */
  readonly registerCallId?: string;
  /** Other devices with the phone's identity, which never get this leg. See `sip/twins.ts`. */
  readonly twins?: readonly string[];
  /** The leg began without an identity, and the phone that it has moved to has not yet shown that it has the dialog. */
  readonly isIdentityGuessed?: boolean;
  /** The flow to which the leg returns if the unfamiliar device that it has moved to does not have the dialog. */
  readonly fallbackClient?: SipAddress;
  /** The client never got the BYE, since it had no connection. */
  readonly isByeOwed?: boolean;
  /** A NOTIFY has not reached the client, which has to subscribe again when it is back. */
  readonly hasMissedNotify?: boolean;
  /** Final responses that the client gets over its next connection. */
  readonly owed?: readonly TextMessage[];
  /** Of an RTSP session that outlives its connections. See `rtsp/lasting-sessions.ts`. */
  readonly rtsp?: {
    /** How long its server waits for a sign of the client. */
    readonly timeoutMs: number;
    /** The server has accepted PLAY or RECORD, and no PAUSE since. */
    readonly hasStarted: boolean;
    readonly streamUrls: readonly (readonly [firstPort: number, url: string])[];
  };
  /** Names by which others find it: a user, a Contact, an RTSP path. */
  readonly topics?: readonly string[];
  /** It is forgotten this long after its last change. Default: 32 s if it is over, and else never. */
  readonly keptMs?: number;
  /** Counts its changes, so that two dispatchers can tell which has the later copy. */
  readonly revision?: number;
  /** Milliseconds since 1970. */
  readonly startedAtMs?: number;
  readonly answeredAtMs?: number;
  /** Of a call that the dispatcher has ended in place of a phone. After a media timeout, it is when the call was last heard. */
  readonly endedAtMs?: number;
  /** Of the final response to the first request. */
  readonly status?: number;
  readonly endReason?: EndReason;
}

/** Identifies it in the table. No Call-ID has a line break. */
export function callKey({ id, leg = 0 }: Pick<Call, 'id' | 'leg'>): string {
  return leg === 0 ? id : `${id}\n${leg}`;
}

export function isOver({ state }: Call): boolean {
  return state === 'ended' || state === 'refused';
}

/** Whether it is a call that rings or talks. */
export function isLiveCall(call: Call): boolean {
  return call.kind === undefined && !isOver(call);
}

/** Whether a call's phone has gone without a BYE. Such a call is still routed, but does not count for admission and drains. */
export function isAbandoned({ presence = 'present', isSilent = false }: Call): boolean {
  return isSilent || (presence !== 'present' && presence !== 'reconnecting');
}

/** Whether the dispatcher itself has ended a call or a subscription, and told its ends. */
export function isGivenUp({ endReason, endedAtMs }: Call): boolean {
  return endReason === 'server-lost' || endReason === 'no-answer' || endedAtMs !== undefined;
}

export function callerOf({ caller = 'client' }: Call): Side {
  return caller;
}

/** A session without SIP's dialogs. */
export function plainSession(id: string, client: SipAddress, server: SipServer, startedAtMs: number): Call {
  return {
    id,
    state: 'established',
    server,
    client,
    clientTag: '',
    serverTag: '',
    serverUri: '',
    streams: [],
    request: [],
    startedAtMs,
  };
}
