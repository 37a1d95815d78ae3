import type { Timer } from '@rserpool/pool-engine';
import type { SipAddress } from '../address.ts';
import type { Side } from '../call.ts';
import type { DispatcherHost } from '../protocol.ts';
import { headerOf, writeMessage } from '../text-message.ts';
import type { TextMessage } from '../text-message.ts';
import { tagOf } from './sip-fields.ts';
import type { SipMessage } from './sip-message.ts';
import { branchOf, receivedIn, topVia, viaAddress, withoutFlow } from './via.ts';

/** RFC 3261 appendix A. */
const [t1Ms, t2Ms, t4Ms] = [500, 4_000, 5_000];
/** Timers B, F, H and J, and timer L of RFC 6026. */
const timeoutMs = 64 * t1Ms;
/** How long an INVITE may ring after its last provisional response (RFC 3261 section 16.6). */
export const timerCMs = 180_000;

/** With more transactions, or more bytes in their messages, the oldest are forgotten. */
const maxTransactions = 100_000;
export const maxTransactionBytes = 64 * 2 ** 20;
/** The part of both limits that is left then. To find the oldest for each new one would be slow. */
const keptShare = 0.995;

/** Why a request will get no response: there is no connection for it; its connection has ended, maybe after delivering it; or timer B or F. */
export type Failure = 'unreachable' | 'broken' | 'timeout';

type Role = 'client' | 'server';
type Headers = Pick<TextMessage, 'headers'>;

interface Packet {
  readonly data: Uint8Array;
  readonly to: SipAddress;
  readonly side: Side;
}

/** A transaction in one of its states. 'trying' is also the state Calling of an INVITE. */
interface Transaction {
  readonly role: Role;
  readonly state: 'trying' | 'proceeding' | 'completed' | 'confirmed' | 'accepted';
  /** Time until it terminates. */
  readonly lastsMs: number;
  /** The request of a client transaction, or the last response of a server transaction. */
  readonly packet?: Packet | undefined;
  /** It sends its packet again after T1, and doubles that wait up to this one (timers A, E and G). */
  readonly longestWaitMs?: number;
  /** Asked before each of those repetitions. */
  readonly mayRepeat?: (() => boolean) | undefined;
  /** Identity of the connection on which its response has to travel. */
  readonly connection?: string | undefined;
  readonly onFailure?: ((failure: Failure) => void) | undefined;
  /** If it ends without any response, the last copy of its request goes on. */
  readonly defersCopy?: boolean;
}

interface Entry {
  readonly transaction: Transaction;
  readonly sizeBytes: number;
  readonly end: Timer;
  repetition: Timer | undefined;
  /** Decides the last absorbed copy anew. Only set while a transaction that defers it has no response. */
  decideCopy: (() => void) | undefined;
}

/**
 * Transactions (RFC 3261 section 17, RFC 6026): they repeat towards UDP, absorb copies, and tell of transport errors. The
 * dispatcher keeps one only where an end relies on it. Between UDP and UDP both ends repeat, which also works across a takeover.
 */
export class Transactions {
  readonly #host: DispatcherHost;
  /** The one that changed last is at the end. */
  readonly #entries = new Map<string, Entry>();
  /** Keys, by the identity of a connection. */
  readonly #onConnection = new Map<string, Set<string>>();
  #sizeBytes = 0;

  constructor(host: DispatcherHost) {
    this.#host = host;
  }

  /**
   * Begins a server transaction: copies of the request go no further.
   * @param onFailure called if the connection of its sender ends
   */
  accept(request: Headers, onFailure?: () => void): void {
    const lastsMs = methodOf(request) === 'INVITE' ? timerCMs : timeoutMs;
    const connection = viaAddress(request)?.connection;
    this.#enter(keyOf('server', request), {
      role: 'server',
      state: 'trying',
      lastsMs,
      connection,
      onFailure,
    });
  }

  /** Begins a server transaction that ends soon, so that a later copy goes on, or with `defersCopy` one that came meanwhile. */
  acceptFor(request: Headers, lastsMs: number, { defersCopy = false } = {}): void {
    this.#enter(keyOf('server', request), { role: 'server', state: 'trying', lastsMs, defersCopy });
  }

  /** Begins a server transaction for the time of a lookup. @returns ends it, and tells whether the request still waits */
  suspend(request: Headers): () => boolean {
    const key = keyOf('server', request);
    this.accept(request);
    const entry = this.#entries.get(key);
    return () => this.#entries.get(key) === entry && this.#terminate(key);
  }

  /** Whether the INVITE of a CANCEL has no response yet. */
  isTrying(cancel: Headers): boolean {
    return this.#entries.get(keyOf('server', cancel, 'INVITE'))?.transaction.state === 'trying';
  }

  /** Whether a copy of a request waits to go on. Any response to the request discards that copy. */
  hasDeferredCopy(request: Headers): boolean {
    return this.#entryOf('server', request)?.decideCopy !== undefined;
  }

  /**
   * Whether a request is a copy. If so, it has got the last response again. An ACK ends timer G, and goes on.
   * @param decideCopy called later if the copy was only deferred
   */
  absorbs(request: SipMessage, decideCopy?: () => void): boolean {
    if (request.method === 'ACK') {
      if (this.#find('server', request, 'INVITE')?.state === 'completed')
        this.#enter(keyOf('server', request, 'INVITE'), {
          role: 'server',
          state: 'confirmed',
          lastsMs: t4Ms,
        });
      return false;
    }
    const entry = this.#entryOf('server', request);
    if (entry === undefined) return false;
    const { packet, defersCopy } = entry.transaction;
    if (packet !== undefined) this.#send({ ...packet, to: viaAddress(request) ?? packet.to });
    else if (defersCopy === true) entry.decideCopy = decideCopy;
    return true;
  }

  /**
   * Sends a response.
   * @param duty what nobody else does if UDP loses it: to answer a copy of the request, or also to repeat the refusal of an
   * INVITE, whose caller has stopped asking
   */
  respond(response: TextMessage, to: SipAddress, side: Side, duty?: 'keep' | 'repeat'): void {
    const data = writeMessage(to.transport === undefined ? response : withoutFlow(response));
    const packet = { data, to, side };
    this.#send(packet);
    const known = this.#find('server', response);
    if (known === undefined ? duty === undefined : !isPending(known)) return;
    const key = keyOf('server', response);
    const status = Number(response.start.slice(8, 11));
    const isInvite = methodOf(response) === 'INVITE';
    const state = isInvite && status < 300 ? 'accepted' : 'completed';
    if (status < 200) {
      if (known !== undefined) this.#enter(key, { ...known, state: 'proceeding', packet });
    } else if (duty === undefined || (state === 'completed' && to.transport !== undefined))
      this.#terminate(key);
    else {
      const isRepeated = duty === 'repeat' && isInvite && state === 'completed';
      const timerG = isRepeated ? { longestWaitMs: t2Ms } : {};
      this.#enter(key, { role: 'server', state, lastsMs: timeoutMs, packet, ...timerG });
    }
  }

  /** Ends a server transaction: a copy of its request is decided anew. */
  forget(request: Headers): void {
    this.#terminate(keyOf('server', request));
  }

  /** Begins a client transaction. @param onFailure may be called at once */
  request(
    request: TextMessage,
    to: SipAddress,
    side: Side,
    onFailure?: (failure: Failure) => void,
    mayRepeat?: () => boolean,
  ): void {
    const data = writeMessage(request);
    const trying = { role: 'client', state: 'trying', lastsMs: timeoutMs, onFailure } as const;
    if (to.transport === undefined) {
      const packet = { data, to, side };
      const longestWaitMs = methodOf(request) === 'INVITE' ? Infinity : t2Ms;
      this.#enter(keyOf('client', request), { ...trying, packet, longestWaitMs, mayRepeat });
      this.#send(packet);
    } else {
      const flow = this.#onFlow(request, to, side, trying);
      if (flow !== undefined) this.#send({ data, to: flow, side });
    }
  }

  /** Goes on with the client transaction of an INVITE that another dispatcher has sent over a connection. */
  resume(invite: Headers, to: SipAddress, side: Side, onFailure: (failure: Failure) => void): void {
    this.#onFlow(invite, to, side, { role: 'client', state: 'proceeding', lastsMs: timerCMs, onFailure });
  }

  onResponse(response: SipMessage): void {
    const known = this.#find('client', response);
    if (known === undefined) return;
    const key = keyOf('client', response);
    const { connection, onFailure } = known;
    if ((response.status ?? 0) >= 200) this.#terminate(key);
    else if (response.method === 'INVITE')
      this.#enter(key, { role: 'client', state: 'proceeding', lastsMs: timerCMs, connection, onFailure });
  }

  /** A connection brings nothing more (RFC 3261 section 17.1.4). Responses may still find another way, so server transactions stay. */
  onTransportError(connection: string, failure: Failure): void {
    for (const key of [...(this.#onConnection.get(connection) ?? [])]) {
      const transaction = this.#entries.get(key)?.transaction;
      if (transaction?.connection !== connection) continue;
      if (transaction.role === 'client') this.#terminate(key);
      transaction.onFailure?.(failure);
    }
  }

  /** Whether a response has yet to travel on a connection. */
  isInUse(connection: string): boolean {
    return this.#onConnection.has(connection);
  }

  /** Another dispatcher may have got the responses to what this one has forwarded. What it says in its own name stays true. */
  forgetForwarded(): void {
    for (const [key, { transaction }] of this.#entries)
      if (transaction.role === 'client' ? transaction.onFailure !== undefined : isPending(transaction))
        this.#terminate(key);
  }

  /** Ties a client transaction to the connection with a peer, or fails it. */
  #onFlow(request: Headers, to: SipAddress, side: Side, transaction: Transaction): SipAddress | undefined {
    const flow = this.#host.flowTo(to, side);
    if (flow === undefined) transaction.onFailure?.('unreachable');
    else if (transaction.onFailure !== undefined)
      this.#enter(keyOf('client', request), { ...transaction, connection: flow.connection });
    return flow;
  }

  #find(role: Role, message: Headers, method?: string): Transaction | undefined {
    return this.#entryOf(role, message, method)?.transaction;
  }

  #entryOf(role: Role, message: Headers, method?: string): Entry | undefined {
    return this.#entries.size === 0 ? undefined : this.#entries.get(keyOf(role, message, method));
  }

  #send({ data, to, side }: Packet): void {
    this.#host.sendSip(data, to, side);
  }

  #enter(key: string, transaction: Transaction): void {
    const { role, state, lastsMs, packet, longestWaitMs, connection, onFailure } = transaction;
    this.#terminate(key);
    const end = this.#host.setTimer(lastsMs, () => {
      this.#terminate(key);
      if (role === 'client' && state === 'trying') onFailure?.('timeout');
      if (entry.decideCopy !== undefined && this.#host.isActive()) entry.decideCopy();
    });
    const sizeBytes = key.length + (packet?.data.length ?? 0);
    const entry: Entry = { transaction, sizeBytes, end, repetition: undefined, decideCopy: undefined };
    this.#entries.set(key, entry);
    this.#sizeBytes += sizeBytes;
    if (connection !== undefined)
      this.#onConnection.set(connection, (this.#onConnection.get(connection) ?? new Set<string>()).add(key));
    if (packet !== undefined && longestWaitMs !== undefined) this.#repeat(entry, packet, t1Ms, longestWaitMs);
    if (this.#share() <= 1) return;
    for (const oldest of this.#entries.keys()) {
      if (this.#share() <= keptShare) break;
      this.#terminate(oldest);
    }
  }

  #repeat(entry: Entry, packet: Packet, waitMs: number, longestWaitMs: number): void {
    entry.repetition = this.#host.setTimer(waitMs, () => {
      this.#repeat(entry, packet, Math.min(2 * waitMs, longestWaitMs), longestWaitMs);
      if (entry.transaction.mayRepeat?.() !== false) this.#send(packet);
    });
  }

  /** How full the table is. */
  #share(): number {
    return Math.max(this.#entries.size / maxTransactions, this.#sizeBytes / maxTransactionBytes);
  }

  /** @returns whether there was one */
  #terminate(key: string): boolean {
    const entry = this.#entries.get(key);
    if (entry === undefined) return false;
    entry.end.cancel();
    entry.repetition?.cancel();
    this.#sizeBytes -= entry.sizeBytes;
    const { connection = '' } = entry.transaction;
    const keys = this.#onConnection.get(connection);
    if (keys?.delete(key) === true && keys.size === 0) this.#onConnection.delete(connection);
    return this.#entries.delete(key);
  }
}

function isPending({ state }: Transaction): boolean {
  return state === 'trying' || state === 'proceeding';
}

function methodOf(message: Headers): string {
  return headerOf(message, 'CSeq').replace(/^\d+\s+/, '');
}

/** RFC 3261 sections 17.1.3 and 17.2.3, with what tells the requests of RFC 2543 apart, which have no branch. */
function keyOf(role: Role, message: Headers, method = methodOf(message)): string {
  const sender = role === 'server' ? (receivedIn(topVia(message)) ?? '') : role;
  const cseq = Number.parseInt(headerOf(message, 'CSeq'));
  return `${sender} ${method} ${cseq} ${branchOf(message)} ${tagOf(headerOf(message, 'From'))} ${headerOf(message, 'Call-ID')}`;
}
