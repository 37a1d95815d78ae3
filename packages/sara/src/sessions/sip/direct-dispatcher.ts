import type { Address } from '../address.ts';
import { callKey, callerOf, isLiveCall, otherSide } from '../call.ts';
import type { Call, Side, SipServer } from '../call.ts';
import { sdpOf } from './call-media.ts';
import { Deliveries } from './deliveries.ts';
import { callerTag, dialogFor, firstNegotiation, mediaDialog } from './dialog.ts';
import { legOfTransaction, newLeg } from './legs.ts';
import { isOwnCseq, ownTag } from './own-messages.ts';
import type { SipMessage } from './sip-message.ts';
import { SipProtocol } from './sip-protocol.ts';
import { withSource } from './via.ts';

/**
 * Follows SIP dialogs without being part of them: messages of clients go on unchanged, to servers that have the dispatcher's
 * address too and answer directly. What servers send is reported by `sara node`, and tells where their media is.
 */
export class DirectDispatcher extends SipProtocol {
  readonly #deliveries = new Deliveries(this);

  override onActive(): void {
    super.onActive();
    this.#deliveries.clear();
  }

  /** A client has sent a datagram. @param deliver gets its server, once the standby and the data plane have been told */
  onSip(data: Uint8Array, source: Address, deliver: (server: SipServer) => void): void {
    const received = this.read(data, source);
    if (received === undefined) return;
    const isRequest = received.status === undefined;
    const message = isRequest ? { ...received, headers: withSource(received.headers, source) } : received;
    const sender = { from: source, server: undefined, mayBeServer: false };
    const pass = (call: Call): void => {
      if (isRequest && !this.#deliveries.admits(call, message)) return;
      this.#note(call, message, 'client');
      deliver(call.server);
    };
    const { transactions } = this.sipSender;
    if (!isRequest) transactions.onResponse(message);
    else if (transactions.absorbs(message)) return;
    if (isOwnCseq(message) || message.toTag === ownTag) return; // about what we have sent ourselves
    const call = this.#find(message, 'client', source);
    if (call !== undefined) pass(call);
    else if (!isRequest) this.refusals.drop('stray-response', source, message);
    else if (message.toTag !== '') this.reject(message, sender, 'unknown-dialog');
    else if (this.mayBegin(message, sender)) this.admit(message, source, pass);
  }

  /** A server has sent a datagram to a client. */
  onReport(data: Uint8Array, server: SipServer, client: Address): void {
    const message = this.read(data, server);
    if (message === undefined) return;
    const { status, toTag, method, callId } = message;
    const call = this.#find(message, 'server', client);
    if (call?.server.host === server.host) {
      this.#deliveries.onResponse(call, message);
      this.#note(call, message, 'server');
    } else if (status === undefined && toTag === '' && method !== 'ACK' && method !== 'CANCEL') {
      const ends = { caller: 'server', client, server, isFlow: true, topics: [] } as const;
      this.#note(newLeg(message, ends, this.calls.legs(callId), this.host.dateMs()), message, 'server');
    }
  }

  /** The leg of a message between a client and its server. Nothing of ours is in it, so tags and branches have to do. */
  #find(message: SipMessage, from: Side, client: Address): Call | undefined {
    const asker = askerOf(message, from);
    const legs = this.calls
      .legs(message.callId)
      .filter((call) => callerTag(call) === (asker === callerOf(call) ? message.fromTag : message.toTag));
    const ofClient = legs.filter((call) => call.client.host === client.host);
    const first = legOfTransaction(
      ofClient.filter((call) => callerOf(call) === asker),
      message,
    );
    if (first !== undefined || (message.status === undefined && message.toTag === '')) return first;
    return legs.find((call) => dialogFor(call, message, asker) !== undefined) ?? ofClient.at(-1);
  }

  #note(known: Call, message: SipMessage, from: Side): void {
    const call = this.after(known, message, askerOf(message, from), sdpOf(message)?.description);
    if (call !== this.calls.get(callKey(call))) this.calls.put(call);
  }
}

function askerOf({ status }: SipMessage, from: Side): Side {
  return status === undefined ? from : otherSide(from);
}

/** A port at the shared address on which a server waits for a client's media. */
export interface AnnouncedFlow {
  readonly port: number;
  /** Where the client has said that it takes that stream, and so most likely sends it from. */
  readonly from: Address | undefined;
}

/** What a server has announced in a call at the shared address. Media at its own address never comes to the dispatcher. */
export function announcedFlows(call: Call, sharedHost: string): readonly AnnouncedFlow[] {
  if (!isLiveCall(call)) return [];
  const { client = [], server = [] } = (mediaDialog(call)?.media ?? firstNegotiation(call)).agreed;
  return server.flatMap((stream, index) =>
    (['rtp', 'rtcp'] as const).flatMap((kind) =>
      stream[kind]?.host === sharedHost ? [{ port: stream[kind].port, from: client[index]?.[kind] }] : [],
    ),
  );
}
