import type { Timer } from '@rserpool/pool-engine';
import { callKey } from '../call.ts';
import type { Call, SipServer } from '../call.ts';
import { Deliveries } from './deliveries.ts';
import { dialogsOf } from './dialog.ts';
import { chooseServer, namedCall } from './server-choice.ts';
import type { SipMessage } from './sip-message.ts';
import type { SipProtocol } from './sip-protocol.ts';

/** Servers that may refuse or ignore one request. If all say 503 because their trunk is down, more would only add load. */
const maxServers = 4;

interface Attempt {
  readonly request: SipMessage;
  readonly timer: Timer | undefined;
}

/**
 * Gives the first request of a client to the next server if one refuses it with 503, or says nothing (RFC 3263 section 4.3).
 * The standby needs no copy: a client repeats its request until it hears something.
 */
export class Attempts {
  /** Counts the servers that each request has lost. */
  readonly deliveries: Deliveries;
  readonly #protocol: SipProtocol;
  readonly #forward: (call: Call, request: SipMessage) => void;
  readonly #attempts = new Map<string, Attempt>();

  constructor(protocol: SipProtocol, forward: (call: Call, request: SipMessage) => void) {
    this.#protocol = protocol;
    this.#forward = forward;
    this.deliveries = new Deliveries(protocol, (call, request, onStuck) => {
      const attempt = this.#attempts.get(callKey(call));
      if (attempt?.timer === undefined || attempt.request.method !== request.method) return false;
      this.retry(call, (isSettled) => isSettled || onStuck());
      return true;
    });
  }

  /** The request has gone to the server of its call, maybe not for the first time. */
  watch(call: Call, request: SipMessage): void {
    const { host, options, calls } = this.#protocol;
    const key = callKey(call);
    const isLast = (call.tried?.length ?? 0) + 1 >= maxServers || namedCall(calls, request) !== undefined;
    if (isLast || this.#attempts.has(key) || !isUnanswered(calls.get(key))) return;
    // Nothing could take back a MESSAGE that a slow server delivers after all.
    const mayRepeat = request.method === 'INVITE' || request.method === 'REGISTER';
    const timer = mayRepeat
      ? host.setTimer(options.retryAfterMs ?? 2_000, () => this.retry(call, () => undefined))
      : undefined;
    this.#attempts.set(key, { request, timer });
  }

  /** The server works on it, but may still say 503. */
  onTrying(call: Call): void {
    this.#attempts.get(callKey(call))?.timer?.cancel();
  }

  /** The call stays where it is. */
  end(call: Call): void {
    this.onTrying(call);
    this.#attempts.delete(callKey(call));
  }

  /** What was under way before another dispatcher served says nothing about the servers. */
  clear(): void {
    for (const { timer } of this.#attempts.values()) timer?.cancel();
    this.#attempts.clear();
    this.deliveries.clear();
  }

  /** @param onDone learns whether the request is settled: another server has it now, or it has given up and its client knows */
  retry(failed: Call, onDone: (isSettled: boolean) => void): void {
    const { host, calls } = this.#protocol;
    const key = callKey(failed);
    const attempt = this.#attempts.get(key);
    if (attempt === undefined) {
      onDone(false);
      return;
    }
    if (host.isActive() && this.deliveries.givesUp(failed, attempt.request)) {
      this.end(failed);
      onDone(true);
      return;
    }
    const moveTo = (servers: readonly SipServer[]): void => {
      const call = calls.get(key);
      if (!host.isActive() || call?.server.elementId !== failed.server.elementId) return;
      const tried = [...(call.tried ?? []), call.server];
      const isWanted = this.#attempts.get(key) === attempt && isUnanswered(call);
      const server = isWanted ? chooseServer(this.#protocol, attempt.request, servers, tried) : undefined;
      if (typeof server === 'object') {
        const streams = call.streams.map((stream) => ({ ...stream, server: {} }));
        this.end(call);
        this.#forward({ ...call, server, tried, streams }, attempt.request);
      }
      onDone(typeof server === 'object');
    };
    host.findServers(moveTo, this.deliveries.find(failed, attempt.request)?.losses() !== undefined);
  }
}

/** Whether the callee has sent no response to the first request, other than 100. */
export function isUnanswered(call: Call | undefined): boolean {
  return call?.state === 'open' && dialogsOf(call).length === 0;
}
