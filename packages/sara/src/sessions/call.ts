import type { Address, SipAddress } from './address.ts';
import type { SipMessage } from './sip/sip-message.ts';
import { tagOf, uriOf } from './sip/sip-routing.ts';
import { headerOf } from './text-message.ts';
import type { HeaderField } from './text-message.ts';

/** A server of the pool. */
export interface SipServer extends SipAddress {
  readonly elementId: number;
}

/** Which side of a call: who dialled, or the server that it was given to. */
export type Side = 'client' | 'server';

/** Where a side takes RTP and RTCP: first what its session description says, then where its packets really come from. */
export interface MediaAddresses {
  readonly rtp?: Address;
  readonly rtcp?: Address;
}

/** A stream of a call, such as its audio. */
export interface Stream {
  /** The first of four ports of the dispatcher: RTP and RTCP of the client, RTP and RTCP of the server. */
  readonly port: number;
  readonly client: MediaAddresses;
  readonly server: MediaAddresses;
}

/**
 * A session, identified by its Call-ID, with all its flows. It is plain data, since the standby gets a copy of each.
 */
export interface Call {
  readonly id: string;
  /** 'open' until the server has accepted or refused it. One that is over is kept for messages that are sent again. */
  readonly state: 'open' | 'established' | 'refused' | 'ended';
  readonly server: SipServer;
  readonly client: SipAddress;
  /** Tags of the dialog (RFC 3261 section 12). */
  readonly clientTag: string;
  readonly serverTag: string;
  /** Where the server wants further requests (its Contact); empty before it has said so. */
  readonly serverUri: string;
  readonly streams: readonly Stream[];
  /** Headers of the first request, to answer it, or to hang up, in place of a dead server. */
  readonly request: readonly HeaderField[];
}

export function isOver({ state }: Call): boolean {
  return state === 'ended' || state === 'refused';
}

/** Whether a request that begins a call comes after the one that began this call, and is not a late copy of it. */
export function isNewTry({ request }: Call, message: SipMessage): boolean {
  return Number.parseInt(headerOf(message, 'CSeq')) > Number.parseInt(headerOf({ headers: request }, 'CSeq'));
}

/** Who made a request, or the request of a response. */
export function askerOf({ clientTag }: Call, message: SipMessage): Side {
  return tagOf(headerOf(message, 'From')) === clientTag ? 'client' : 'server';
}

/** The call after a response from its server or client (RFC 3261 sections 12.1 and 15.1). */
export function afterResponse(call: Call, response: SipMessage): Call {
  const { method, status = 0 } = response;
  if (method === 'BYE' && status >= 200) return { ...call, state: 'ended' };
  const isFirstRequest =
    askerOf(call, response) === 'client' &&
    headerOf({ headers: call.request }, 'CSeq') === headerOf(response, 'CSeq');
  if (call.state !== 'open' || !isFirstRequest || status <= 100) return call;
  const answered = {
    ...call,
    serverTag: tagOf(headerOf(response, 'To')),
    serverUri: uriOf(headerOf(response, 'Contact')),
  };
  if (status < 200) return answered;
  const hasDialog = status < 300 && (method === 'INVITE' || method === 'SUBSCRIBE');
  return { ...answered, state: hasDialog ? 'established' : 'refused' };
}

export function withStream(call: Call, index: number, stream: Stream): Call {
  return { ...call, streams: call.streams.toSpliced(index, 1, stream) };
}
