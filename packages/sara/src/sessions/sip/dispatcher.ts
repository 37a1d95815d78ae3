import { isFrom, isNumeric, isSameAddress } from '../address.ts';
import type { SipAddress } from '../address.ts';
import { callKey, callerOf, isLiveCall, isOver, otherSide } from '../call.ts';
import type { Call, Side, SipServer } from '../call.ts';
import { retransmissionMs } from '../call-table.ts';
import type { CallTableEvents } from '../call-table.ts';
import { hostFor } from '../protocol.ts';
import type { DispatcherHost, DispatcherOptions } from '../protocol.ts';
import { headerOf, withHeader } from '../text-message.ts';
import { Attempts } from './attempts.ts';
import { relayedBody, sdpOf, withNegotiatedMedia, withStreams } from './call-media.ts';
import { afterBye, isOfFirstRequest } from './call-state.ts';
import { dialogFor, dialogsOf, hopTo, mediaDialog } from './dialog.ts';
import { isHostOf, kindFor, legOfDialog, legOfTransaction, legsBegunBy, newLeg } from './legs.ts';
import type { Match, Sender } from './legs.ts';
import { legIn, outwardIn } from './own-addresses.ts';
import { lastCseq, ownTag } from './own-messages.ts';
import { registrationOf, returnTopic, withReturnTopic } from './registrations.ts';
import { parseUri, uriAddress, uriOf, valuesOf } from './sip-fields.ts';
import type { SipMessage } from './sip-message.ts';
import { SipProtocol } from './sip-protocol.ts';
import { withSourceHeader } from './sources.ts';
import {
  attemptIn,
  branchFrom,
  branchOf,
  sentBy,
  topVia,
  viaAddress,
  withSource,
  withTopVia,
} from './via.ts';

/**
 * A SIP proxy (RFC 3261 section 16) between clients and a pool, which keeps dialogs, and has all their media come through the
 * dispatcher. Clients and servers send again what is lost, so the table of calls is all that a standby needs to go on.
 */
export class Dispatcher extends SipProtocol {
  readonly #attempts = new Attempts(this, (call, request) => this.#forwardFirst(call, request));
  readonly #events: CallTableEvents;

  constructor(host: DispatcherHost, options: DispatcherOptions, events: CallTableEvents) {
    super(host, options, {
      ...events,
      onCallGone: (call) => {
        this.#attempts.end(call);
        events.onCallGone(call);
      },
    });
    this.#events = events;
  }

  /**
   * A message has come.
   * @param at the side to whose address it has come, if each has its own
   */
  onSip(data: Uint8Array, from: SipAddress, at?: Side): void {
    const message = this.read(data, from);
    if (message === undefined) return;
    if (message.status === undefined) this.#onRequest(message, from, at);
    else this.#onResponse(message, from, at);
  }

  override onActive(): void {
    super.onActive();
    this.#attempts.clear();
  }

  protected override endOrphan(call: Call): void {
    this.#attempts.retry(call, (hasMoved) => {
      if (hasMoved) return;
      this.#attempts.end(call);
      super.endOrphan(this.calls.get(callKey(call)) ?? call);
    });
  }

  #onRequest(received: SipMessage, source: SipAddress, at: Side | undefined): void {
    const { request, leg, flow } = this.own.takeRoutes({
      ...received,
      headers: withSource(received.headers, source),
    });
    const from = viaAddress(request);
    if (from?.host !== source.host || from.transport !== source.transport) {
      this.refusals.drop('bad-via', source, request); // its answers would not find back
      return;
    }
    const { method, toTag } = request;
    const mayBeServer = at !== 'client';
    // A server may send from another port than it has registered, but so may a phone on its machine.
    const servers = mayBeServer ? this.host.knownServers().filter(({ host }) => host === from.host) : [];
    const server =
      servers.find((known) => isFrom(known, from) || known.port === sentBy(topVia(request))?.port) ??
      (at === 'server' || flow !== undefined ? servers[0] : undefined);
    const sender = { from, server, mayBeServer };
    if (method === 'ACK') this.outbox.onAnswer(request);
    if ((method === 'ACK' && toTag === ownTag) || !this.#isValid(request, sender)) return;

    const legs = this.calls.legs(request.callId);
    const first =
      toTag === '' || method === 'ACK'
        ? legOfTransaction(legsBegunBy(legs, request, sender), request)
        : undefined;
    if (first !== undefined) this.#onFirstAgain(first, request, sender);
    else if (toTag !== '') this.#onDialogRequest(legOfDialog(legs, request, sender, leg), request, sender);
    else if (server === undefined && at === 'server') this.reject(request, sender, 'source-not-allowed');
    else if (!this.mayBegin(request, sender)) return;
    else if (server !== undefined) this.#callOut(request, sender, server, flow);
    else {
      if (method === 'REGISTER' && from.transport !== undefined) this.#onReconnected(request, from);
      this.admit(request, from, (call) =>
        this.#forwardFirst(withReturnTopic(call, uriOf(headerOf(request, 'Contact'))), request),
      );
    }
  }

  /** RFC 3261 section 16.3. */
  #isValid(request: SipMessage, sender: Sender): boolean {
    const hops = headerOf(request, 'Max-Forwards');
    const mayRequire = request.method !== 'ACK' && request.method !== 'CANCEL';
    if (!/^\d{0,10}$/.test(hops)) this.reject(request, sender, 'malformed');
    else if (Number.parseInt(hops) === 0) this.reject(request, sender, 'loop');
    else if (mayRequire && headerOf(request, 'Proxy-Require') !== '')
      this.reject(request, sender, 'unknown-extension');
    else return true;
    return false;
  }

  /** The first request of a call has come again, or its CANCEL or ACK. */
  #onFirstAgain(call: Call, request: SipMessage, { from }: Sender): void {
    const caller = callerOf(call);
    const { method } = request;
    if (method === 'CANCEL') this.#attempts.end(call);
    if (method === 'CANCEL' && isOver(call)) this.outbox.answer(request, '200 OK', caller);
    else if (method === 'CANCEL' || method === 'ACK')
      this.#forward(call, request, caller, call[otherSide(caller)]);
    else if (call.state === 'ended' && call.endReason === 'server-lost' && caller === 'client')
      this.outbox.answer(request, '503 Service Unavailable', caller); // the 200 was lost, so our BYE meant nothing to it
    else if (this.#attempts.isCopyHarmful(call) || isGivenUp(call))
      this.refusals.drop('late-copy', from, request);
    else this.#forwardFirst(call, request);
  }

  #onDialogRequest(match: Match | undefined, request: SipMessage, sender: Sender): void {
    if (match === undefined) {
      this.reject(request, sender, 'unknown-dialog');
      return;
    }
    const { call, asker } = match;
    const { method } = request;
    const dialog = dialogFor(call, request, asker);
    const to = hopTo(call, dialog, otherSide(asker));
    if (method === 'BYE' && isOver(call) && (dialog?.call !== 'confirmed' || isGivenUp(call)))
      this.outbox.answer(request, '200 OK', asker); // the answer was lost, and the other side may be gone by now
    else if (
      method === 'BYE' &&
      dialog !== undefined &&
      to === call.server &&
      this.host.isDead(call.server.elementId)
    ) {
      // The media has outlived its server, which cannot tell the other phone.
      this.calls.put(afterBye(call, dialog, asker));
      this.outbox.answer(request, '200 OK', asker);
      for (const leg of this.calls.legs(call.id))
        if (leg.server.elementId === call.server.elementId) this.endOrphan(leg);
    } else if (
      isOver(call) &&
      (method === 'INVITE' || method === 'UPDATE' || (isGivenUp(call) && method !== 'ACK'))
    )
      this.reject(request, sender, 'unknown-dialog');
    else {
      const hasMoved =
        asker === 'client' &&
        dialog !== undefined &&
        !isSameAddress(call.client, sender.from) &&
        (dialog.client.hop === undefined || !isHostOf(call, asker, sender.from.host));
      this.#forward(hasMoved ? { ...call, client: sender.from } : call, request, asker, to);
    }
  }

  /** A server calls a phone or a trunk (RFC 3261 sections 16.5 and 16.6). */
  #callOut(request: SipMessage, sender: Sender, server: SipServer, flow: SipAddress | undefined): void {
    const { calls, host } = this;
    const [route] = valuesOf(request, 'Route');
    const phone =
      flow ?? (route === undefined ? registrationOf(calls, request.uri, request)?.client : undefined);
    const begin = (client: SipAddress | undefined): void => {
      if (client === undefined) {
        this.reject(request, sender, 'no-route');
        return;
      }
      const ends = {
        caller: 'server',
        client,
        server,
        isFlow: phone !== undefined || this.own.has(client),
        topics: [],
      } as const;
      this.#forwardFirst(
        withReturnTopic(newLeg(request, ends, calls.legs(request.callId), host.dateMs()), request.uri),
        request,
      );
    };
    const next = parseUri(route === undefined ? request.uri : uriOf(route));
    if (phone !== undefined || next === undefined) begin(phone);
    else if (this.own.isNamedBy(next))
      begin(this.options.address); // it calls the pool, as any client would
    else if (isNumeric(next.host)) begin(uriAddress(next));
    else this.waitFor<SipAddress | undefined>(request, (onFound) => host.lookUp(next, onFound), begin);
  }

  /** A client whose connection has ended, maybe with another dispatcher, registers over a new one, and gets the requests of its calls there. */
  #onReconnected(request: SipMessage, client: SipAddress): void {
    const contact = uriOf(headerOf(request, 'Contact'));
    const topic = returnTopic(client, contact);
    // Its Contact may name the port of the new connection. But of two phones of one user, each keeps its calls.
    for (const call of this.calls.about(topic)) {
      if (call.client.port === client.port || (isOver(call) && call.isByeOwed !== true)) continue;
      const dialog = mediaDialog(call) ?? dialogsOf(call).at(-1);
      const isSameContact = dialog === undefined || dialog.client.uri === contact;
      if (!isSameContact && this.host.isConnected(call.client)) continue;
      const moved = { ...call, client };
      this.calls.put(isOver(call) ? { ...moved, isByeOwed: false, keptMs: retransmissionMs } : moved);
      if (isOver(call) && dialog !== undefined) this.outbox.sendBye(moved, dialog, 'client');
    }
  }

  #forwardFirst(call: Call, request: SipMessage): void {
    const caller = callerOf(call);
    this.#forward(call, request, caller, call[otherSide(caller)]);
    if (caller === 'client') this.#attempts.watch(call, request);
  }

  /** RFC 3261 section 16.6. */
  #forward(call: Call, request: SipMessage, asker: Side, to: SipAddress): void {
    const side = otherSide(asker);
    const body = this.#pass(call, request, asker, side);
    if (body === undefined) {
      this.refuse(request, asker, 'no-port');
      return;
    }
    const { method } = request;
    const added = [this.own.via(call, side, to, branchFrom(request, call.tried?.length ?? 0))];
    if (request.toTag === '' && kindFor(method) !== 'request') added.push(...this.own.recordRoutes(call));
    // A NOTIFY may make the dialog, and comes the other way (RFC 6665 section 4.3).
    if (method === 'NOTIFY' && call.kind === 'subscription')
      added.push(...this.own.recordRoutes(call).toReversed());
    if (method === 'REGISTER' && asker === 'client') {
      added.push(this.own.path(call));
      // Few phones say so, none needs to do anything for it, and registrars may insist (RFC 3327 section 5.3).
      if (!valuesOf(request, 'Supported').includes('path')) added.push(['Supported', 'path']);
    }
    const hops = headerOf(request, 'Max-Forwards');
    if (hops === '') added.push(['Max-Forwards', '70']);
    const headers = added.concat(
      withHeader(
        withSourceHeader(request, asker, this.options.sourceHeader),
        'Max-Forwards',
        hops === '' ? undefined : String(Number(hops) - 1),
      ),
    );
    const message = { start: request.start, headers, body };
    // Whoever sends over a connection relies on it, and does not repeat what UDP loses behind us.
    if (call[asker].transport !== undefined && to.transport === undefined && method !== 'ACK')
      this.outbox.sendUntilAnswered(message, to, side);
    else this.outbox.send(message, to, side);
  }

  #onResponse(response: SipMessage, from: SipAddress, at: Side | undefined): void {
    const via = topVia(response);
    const named = sentBy(via);
    const branch = branchOf(response);
    const attempt = attemptIn(branch);
    const key = callKey({ id: response.callId, leg: Number(legIn(via) ?? 0) });
    const call = named !== undefined && this.own.has(named) ? this.calls.get(key) : undefined;
    if (call === undefined || attempt === undefined) {
      this.outbox.onAnswer(response);
      if (response.cseq !== lastCseq) this.refusals.drop('stray-response', from, response);
      return;
    }
    // The tags tell it for a request that an older release has forwarded.
    const side =
      outwardIn(via) !== undefined || (callerOf(call) === 'client' && response.fromTag !== call.clientTag)
        ? 'client'
        : 'server';
    const former = side === 'server' ? (call.tried?.[attempt] ?? this.#rival(call, from)) : undefined;
    if ((at ?? side) !== side || (former?.host !== from.host && !isHostOf(call, side, from.host))) {
      this.refusals.drop('wrong-source', from, response);
      return;
    }
    this.outbox.onAnswer(response);
    const isFirst = isOfFirstRequest(call, response, otherSide(side));
    const dismiss = (): void => {
      if (isFirst && response.method === 'INVITE')
        this.outbox.dismiss({ ...call, server: former ?? call.server }, response, branch);
    };
    if (former !== undefined || (isFirst && call.state === 'refused' && isGivenUp(call))) dismiss();
    else if (isFirst && response.status === 503)
      this.#attempts.retry(call, (hasMoved) => {
        if (hasMoved) dismiss();
        else this.#respond(this.calls.get(key) ?? call, response, side, isFirst);
      });
    else this.#respond(call, response, side, isFirst);
  }

  /** Another server than the one that has settled the call. During a takeover, each dispatcher may have chosen one. */
  #rival(call: Call, { host }: SipAddress): SipServer | undefined {
    if (call.state === 'open' || callerOf(call) !== 'client' || isHostOf(call, 'server', host))
      return undefined;
    return this.host.knownServers().find((server) => server.host === host);
  }

  /** RFC 3261 section 16.7. @param side that it comes from */
  #respond(call: Call, response: SipMessage, side: Side, isFirst: boolean): void {
    const asker = otherSide(side);
    const headers = withTopVia(response.headers, undefined);
    const to = viaAddress({ headers });
    if (to === undefined && response.method === 'CANCEL') return; // our own
    // Or a client could have us send responses anywhere.
    if (
      to === undefined ||
      !(
        asker === 'client' ||
        isHostOf(call, asker, to.host) ||
        this.host.knownServers().some(({ host }) => host === to.host)
      )
    ) {
      this.refusals.drop('bad-via', call[side], response);
      return;
    }
    if (isFirst && response.status === 100) this.#attempts.onTrying(call);
    else if (isFirst) this.#attempts.end(call);
    const body = this.#pass(call, response, asker, asker);
    // The connection that the request came over may have been replaced since.
    const isReplaced =
      asker === 'client' &&
      to.transport !== undefined &&
      to.host === call.client.host &&
      !this.host.isConnected(to);
    if (body === undefined)
      this.refusals.drop('no-port', call[side], response); // it will be sent again
    else this.outbox.send({ start: response.start, headers, body }, isReplaced ? call.client : to, asker);
  }

  /**
   * Notes what a message does to its call. The standby learns that before the message goes on.
   * @returns the body for the receiver; undefined if there is no port for a stream
   */
  #pass(known: Call, message: SipMessage, asker: Side, receiver: Side): string | undefined {
    const { calls, host, options } = this;
    const sdp = isLiveCall(known) ? sdpOf(message) : undefined;
    const after = this.after(known, message, asker, sdp?.description);
    const call = withStreams(
      after,
      sdp?.targets.length ?? 0,
      () => host.takePorts(),
      (port) => this.#events.onPortsFree(port),
    );
    if (call === undefined) return undefined;
    if (call !== calls.get(callKey(call))) calls.put(withNegotiatedMedia(call, options));
    return sdp === undefined
      ? message.body
      : relayedBody(message.body, sdp, call, receiver, hostFor(receiver, options));
  }
}

/** Whether the dispatcher itself has ended a call, and told both sides. */
function isGivenUp({ endReason, endedAtMs }: Call): boolean {
  return endReason === 'server-lost' || endReason === 'no-answer' || endedAtMs !== undefined;
}
