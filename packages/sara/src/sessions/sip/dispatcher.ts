import type { Host } from '@rserpool/core';
import { AdmissionControl } from '../../admission/admission-control.ts';
import type { AdmissionOptions, RefusalReason } from '../../admission/admission-control.ts';
import { Refusals } from '../../admission/refusals.ts';
import { addressText, isSameAddress, transportName } from '../address.ts';
import type { Address, SipAddress } from '../address.ts';
import { afterResponse, askerOf, isNewTry, isOver, withStream } from '../call.ts';
import type { Call, Side, SipServer } from '../call.ts';
import { CallTable } from '../call-table.ts';
import type { CallTableEvents, Onward } from '../call-table.ts';
import { headerOf, headersOf, withHeader, writeMessage } from '../text-message.ts';
import type { TextMessage } from '../text-message.ts';
import { OwnMessages, byeFor } from './own-messages.ts';
import { descriptionIn, mediaTargets, withMediaPorts } from './session-description.ts';
import { parseSip } from './sip-message.ts';
import type { SipMessage } from './sip-message.ts';
import {
  branchFrom,
  recordRoutes,
  tagOf,
  uriOf,
  viaAddress,
  withSource,
  withoutOwnRoutes,
  withoutVia,
} from './sip-routing.ts';

export interface DispatcherOptions extends AdmissionOptions {
  /** Where clients and servers reach the dispatcher, and where calls have their media. */
  readonly address: Address;
  /** Calls without any packet for this long are forgotten. Default one hour. */
  readonly silentCallMs?: number;
}

/** What the dispatcher needs from outside. */
export interface DispatcherHost extends Host {
  /** Whether this dispatcher serves; if not, it only has a copy of the calls. */
  isActive(): boolean;
  /** Sends from the dispatcher's address. Over TCP, an open connection with the same address is used again. */
  sendSip(data: Uint8Array, to: SipAddress): void;
  /** Opens four adjacent UDP ports, and returns the first; undefined if none are free. */
  takePorts(): number | undefined;
  /** The servers that work, in the order in which the pool's policy selects them. */
  findServers(onFound: (servers: readonly SipServer[]) => void): void;
}

const methodsWithDialog = ['INVITE', 'SUBSCRIBE', 'REFER'];
/** A call that nobody answers is forgotten after this time (RFC 3261 section 16.6, timer C). */
const ringingLimitMs = 180_000;
const sweepIntervalMs = 10_000;
/** Streams of one call. */
const maxStreams = 32;

/**
 * Gives each SIP call to a server of a pool, and all of its messages and streams to the same one. It is a proxy without transactions (RFC 3261 section
 * 16.11): clients and servers send again what is lost, and the table of calls is all that a standby needs to go on.
 */
export class Dispatcher {
  readonly calls: CallTable;
  readonly admission: AdmissionControl;
  readonly refusals: Refusals;
  readonly #host: DispatcherHost;
  readonly #options: Required<Pick<DispatcherOptions, 'address' | 'silentCallMs'>>;
  readonly #freePorts: (port: number) => void;
  readonly #ownMessages: OwnMessages;
  /** Calls for which a server is being looked for. */
  readonly #new = new Set<string>();
  /** When something was last heard of a call. */
  readonly #heardAtMs = new Map<string, number>();
  /** Calls that the other dispatcher has ended. If their servers had died, it may have had no time to tell both sides. */
  readonly #endedElsewhere = new Set<string>();

  /** @param events tells the data plane and the standby what has changed */
  constructor(host: DispatcherHost, options: DispatcherOptions, events: CallTableEvents) {
    this.#host = host;
    this.#options = { silentCallMs: 3_600_000, ...options };
    this.#freePorts = (port) => events.onPortsFree(port);
    this.admission = new AdmissionControl(host, options);
    this.refusals = new Refusals(host);
    this.#ownMessages = new OwnMessages(host);
    this.calls = new CallTable(host, {
      onCall: (call) => {
        if (isOver(call) && !host.isActive()) this.#endedElsewhere.add(call.id);
        events.onCall(call);
      },
      onPortsFree: (port) => events.onPortsFree(port),
      onCallGone: (call) => {
        this.#heardAtMs.delete(call.id);
        this.#endedElsewhere.delete(call.id);
        events.onCallGone(call);
      },
    });
    this.#sweepLater();
  }

  /** A message has come to the dispatcher's address. */
  onSip(data: Uint8Array, from: SipAddress): void {
    const message = parseSip(data);
    if (message === undefined) return; // nobody to answer, or a keep-alive
    const id = headerOf(message, 'Call-ID');
    if (this.calls.get(id) !== undefined) this.#heardAtMs.set(id, this.#host.nowMs());
    if (message.status === undefined) this.#onRequest(message, from);
    else this.#onResponse(message, from);
  }

  /**
   * A packet of a stream has come to one of the ports.
   * @returns undefined: drop it
   */
  onMedia(port: number, from: Address): Onward | undefined {
    const found = this.calls.route(port, from);
    if (found !== undefined) this.#heardAtMs.set(found.callId, this.#host.nowMs());
    return found;
  }

  /** Ends the calls of a dead server, so that its clients don't stay on a dead line. @returns how many */
  onServerLost(elementId: number): number {
    let count = 0;
    for (const call of [...this.calls.values()]) {
      if (call.server.elementId !== elementId || (isOver(call) && !this.#endedElsewhere.delete(call.id)))
        continue;
      const isAnswered = call.state === 'established' || call.state === 'ended';
      if (isAnswered) {
        // The server may only have slept.
        for (const side of ['client', 'server'] as const) {
          const bye = byeFor(call, side, this.#options.address);
          this.#ownMessages.send(bye, () => this.#send(bye, call[side]));
        }
      } else {
        // A client that has heard it ring does not ask again.
        const refusal = answerTo({ headers: call.request }, '503 Service Unavailable');
        this.#ownMessages.send(refusal, () => this.#send(refusal, call.client));
      }
      if (isOver(call)) continue;
      this.calls.put({ ...call, state: isAnswered ? 'ended' : 'refused' });
      count++;
    }
    return count;
  }

  #onRequest(received: SipMessage, source: SipAddress): void {
    const request = { ...received, headers: withSource(received.headers, source) };
    const from = viaAddress(request);
    if (from === undefined || from.transport !== source.transport) return; // its answers would not find back
    const { method } = request;
    if (method === 'ACK' && this.#ownMessages.onAnswer(request)) return;
    if (method === 'REGISTER' && from.transport === 'tcp') this.#onRegister(request, from);
    const hops = headerOf(request, 'Max-Forwards');
    const hasServerTag = tagOf(headerOf(request, 'To')) !== '';
    const call = this.calls.get(headerOf(request, 'Call-ID'));
    if (hops === '0') this.#answer(request, '483 Too Many Hops');
    else if (call !== undefined && (!isOver(call) || method !== 'INVITE' || hasServerTag))
      // The answer to the first one was lost, and the other side may be gone by now.
      if (isOver(call) && (method === 'BYE' || method === 'CANCEL')) this.#answer(request, '200 OK');
      else if (call.state === 'ended' && method !== 'ACK')
        this.#answer(request, '481 Call/Transaction Does Not Exist');
      else this.#forward(call, request, from);
    // A client whose first try was refused because it has to say its password tries again at the same server.
    else if (call !== undefined && isNewTry(call, request)) this.#begin(request, from, call.server);
    else if (call?.state === 'refused') this.#forward(call, request, from);
    else if (call !== undefined || method === 'ACK')
      return; // late copies, and what is never answered
    else if (hasServerTag || method === 'CANCEL')
      this.#answer(request, '481 Call/Transaction Does Not Exist');
    else this.#admit(request, from);
  }

  /** A client whose connection has ended, maybe with another dispatcher, registers over a new one, and gets the requests of its calls there. */
  #onRegister(request: SipMessage, from: SipAddress): void {
    const contactOf = (message: Pick<SipMessage, 'headers'>): string => uriOf(headerOf(message, 'Contact'));
    for (const call of this.calls.values()) {
      const { client } = call;
      const isElsewhere =
        client.transport === 'tcp' && client.host === from.host && client.port !== from.port;
      if (isElsewhere && !isOver(call) && contactOf({ headers: call.request }) === contactOf(request))
        this.calls.put({ ...call, client: from });
    }
  }

  /** Finds a server for a new call. */
  #admit(request: SipMessage, from: SipAddress): void {
    const id = headerOf(request, 'Call-ID');
    if (this.#new.has(id)) return; // sent again
    if (this.refusals.has(request)) {
      this.#answer(request, '503 Service Unavailable');
      return;
    }
    this.#new.add(id);
    this.#host.findServers((servers) => {
      this.#new.delete(id);
      if (!this.#host.isActive()) return; // the client asks again, and another dispatcher answers
      const server = this.admission.choose(servers, (elementId) => this.calls.countOf(elementId));
      if (typeof server === 'string') this.#refuse(request, server);
      else if (request.method === 'OPTIONS')
        this.#answer(request, '200 OK'); // somebody asks whether we work
      else this.#begin(request, from, server);
    });
  }

  #refuse(request: SipMessage, reason: RefusalReason): void {
    if (request.method !== 'OPTIONS') this.refusals.add(request, reason);
    this.#answer(request, '503 Service Unavailable');
  }

  #begin(request: SipMessage, client: SipAddress, server: SipServer): void {
    const call: Call = {
      id: headerOf(request, 'Call-ID'),
      state: 'open',
      server,
      client,
      clientTag: tagOf(headerOf(request, 'From')),
      serverTag: '',
      serverUri: '',
      streams: [],
      request: headersOf(request, ['Via', 'From', 'To', 'Call-ID', 'CSeq', 'Contact', 'Record-Route']),
    };
    this.#forward(call, request, client);
  }

  #forward(known: Call, request: SipMessage, from: SipAddress): void {
    const side = askerOf(known, request);
    // Who comes from elsewhere has to know the dialog: somebody who moved does.
    const isInDialog = known.serverTag !== '' && tagOf(headerOf(request, 'To')) === known.serverTag;
    if (from.host !== known[side].host && !(side === 'client' && isInDialog)) {
      this.#answer(request, '481 Call/Transaction Does Not Exist');
      return;
    }
    const call = side === 'server' || isSameAddress(known.client, from) ? known : { ...known, client: from };
    const translated = this.#translateMedia(call, request, side);
    if (translated === undefined) {
      this.#refuse(request, 'no-port');
      return;
    }
    if (translated.call !== this.calls.get(call.id)) this.calls.put(translated.call);
    const { address } = this.#options;
    const to = side === 'client' ? call.server : call.client;
    const hops = headerOf(request, 'Max-Forwards');
    const headers = withoutOwnRoutes(request.headers, address);
    const isNew = tagOf(headerOf(request, 'To')) === '' && methodsWithDialog.includes(request.method);
    this.#send(
      {
        start: request.start,
        headers: [
          ['Via', `SIP/2.0/${transportName(to)} ${addressText(address)};branch=${branchFrom(request)}`],
          ...(isNew ? recordRoutes(address, from, to) : []),
          ...(hops === '' ? [['Max-Forwards', '70'] as const] : []),
          ...withHeader(headers, 'Max-Forwards', String(Number(hops) - 1)),
        ],
        body: translated.body,
      },
      to,
    );
  }

  #onResponse(response: SipMessage, from: SipAddress): void {
    const via = viaAddress(response);
    if (via === undefined || addressText(via) !== addressText(this.#options.address)) return;
    const headers = withoutVia(response.headers);
    const to = viaAddress({ headers });
    if (to === undefined) {
      this.#ownMessages.onAnswer(response);
      return;
    }
    const known = this.calls.get(headerOf(response, 'Call-ID'));
    if (known === undefined) return;
    const side = askerOf(known, response) === 'client' ? 'server' : 'client';
    if (from.host !== known[side].host) return;
    const call = afterResponse(known, response);
    const translated = this.#translateMedia(call, response, side);
    if (translated === undefined) return; // there is no port for a stream; the answer will be sent again
    if (translated.call !== known) this.calls.put(translated.call);
    this.#send({ start: response.start, headers, body: translated.body }, to);
  }

  /**
   * Notes where this side takes its streams, and tells the other side to send them to us.
   * @returns undefined if there is no port for a stream
   */
  #translateMedia(
    call: Call,
    message: SipMessage,
    side: Side,
  ): { readonly call: Call; readonly body: string } | undefined {
    const { body } = message;
    const place = descriptionIn(message);
    if (place === undefined || isOver(call)) return { call, body };
    const description = body.slice(...place);
    const targets = mediaTargets(description);
    let moved = this.#withStreams(call, targets.length);
    if (moved === undefined) return undefined;
    const ports: (number | undefined)[] = [];
    for (const [index, target] of targets.entries()) {
      const stream = moved.streams[index];
      if (stream === undefined) continue;
      moved = withStream(moved, index, { ...stream, [side]: target ?? {} });
      // The server sends to the third and fourth port, the client to the others.
      ports.push(target && stream.port + (side === 'client' ? 2 : 0));
    }
    const ours = withMediaPorts(description, this.#options.address.host, ports);
    return { call: moved, body: body.slice(0, place[0]) + ours + body.slice(place[1]) };
  }

  /** The call with at least `count` streams; undefined if there are no ports for them. */
  #withStreams(call: Call, count: number): Call | undefined {
    const streams = [...call.streams];
    while (streams.length < count) {
      const port = streams.length < maxStreams ? this.#host.takePorts() : undefined;
      if (port === undefined) {
        for (const taken of streams.slice(call.streams.length)) this.#freePorts(taken.port);
        return undefined;
      }
      streams.push({ port, client: {}, server: {} });
    }
    return { ...call, streams };
  }

  /** Answers a request ourselves. */
  #answer(request: Pick<SipMessage, 'headers'>, status: string): void {
    const to = viaAddress(request);
    if (to !== undefined) this.#send(answerTo(request, status), to);
  }

  #send(message: TextMessage, to: SipAddress): void {
    this.#host.sendSip(writeMessage(message), to);
  }

  /** Forgets calls whose end nobody has told us. */
  #sweepLater(): void {
    this.#host.setTimer(sweepIntervalMs, () => {
      const nowMs = this.#host.nowMs();
      if (!this.#host.isActive()) this.#heardAtMs.clear(); // another dispatcher hears them
      for (const call of this.#host.isActive() ? this.calls.values() : []) {
        const limitMs = call.state === 'open' ? ringingLimitMs : this.#options.silentCallMs;
        const heardAtMs = this.#heardAtMs.get(call.id);
        if (heardAtMs === undefined) this.#heardAtMs.set(call.id, nowMs);
        else if (!isOver(call) && nowMs - heardAtMs > limitMs) this.calls.put({ ...call, state: 'ended' });
      }
      this.#sweepLater();
    });
  }
}

function answerTo(request: Pick<SipMessage, 'headers'>, status: string): TextMessage {
  const called = headerOf(request, 'To');
  return {
    start: `SIP/2.0 ${status}`,
    headers: [
      ...headersOf(request, ['Via', 'From', 'Call-ID', 'CSeq']),
      ['To', tagOf(called) === '' ? `${called};tag=sara` : called],
      ...(status.startsWith('503') ? [['Retry-After', '5'] as const] : []),
    ],
    body: '',
  };
}
