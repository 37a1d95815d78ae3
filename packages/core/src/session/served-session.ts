import type { AsapMessage, PoolElementParameter, PoolHandle, Profile } from '@rserpool/wire';
import { CauseCode } from '@rserpool/wire';
import { elementWithoutLoopback, isFromThisMachine } from '../access/loopback.ts';
import { PayloadProtocol } from '../port/association.ts';
import type { Association, AssociationHandler, Message, ProgressDirection } from '../port/association.ts';
import type { DownReason } from '../port/channel.ts';
import type { Host } from '../port/host.ts';
import { CloseWatchdog } from './close-watchdog.ts';
import { ControlChannel, checkIsNotControl } from './control-channel.ts';
import type { CookieHistory } from './cookie-history.ts';
import { maxCookieBytes } from './cookie-seal.ts';
import type {
  CookieOrder,
  CookieOrigin,
  CookieRefusal,
  CookieSeal,
  OpenedCookie,
  StateParts,
} from './cookie-seal.ts';
import { IssuedCookies } from './issued-cookies.ts';
import { joinOffer } from './parted-cookie-format.ts';
import { sameBytes } from './sealed-cookie-format.ts';
import { SendBacklog } from './send-backlog.ts';
import { SilenceWatchdog } from './silence-watchdog.ts';

export interface ServedSessionOptions {
  readonly host: Host;
  readonly poolHandle: PoolHandle;
  readonly seal: CookieSeal;
  /** Message format for users whose own is not known yet. Default 'rfc'. */
  readonly profile?: Profile;
  /** What to do if the user's cookie is refused. Default 'start-without-state'. */
  readonly refusedCookie?: 'start-without-state' | 'reject';
  /** Shared by all sessions of the element; refuses cookies that are older than the last one. Default: none. */
  readonly history?: CookieHistory;
  /**
   * Elements for a failover, best first, sent when the session starts (RFC 5352 section 3.9). Default: no business
   * card. RSPLIB ignores it.
   */
  readonly businessCard?: readonly PoolElementParameter[];
  /** Size of a state cookie. A larger one from a user is refused, and `saveState` throws for a larger state. */
  readonly maxCookieBytes?: number;
  /** Control messages of a user in a second; a user that sends more is aborted. One cookie echo per session is normal. */
  readonly maxControlMessagesPerSecond?: number;
  /** A graceful close becomes an abort if the peer makes no progress for this long. */
  readonly closeTimeoutMs?: number;
  /**
   * A user that has sent neither a message nor a cookie for this time after it connected is closed gracefully. Off by default, because
   * some services only send.
   */
  readonly idleTimeoutMs?: number;
}

export const servedSessionDefaults = {
  profile: 'rfc',
  refusedCookie: 'start-without-state',
  maxCookieBytes,
  maxControlMessagesPerSecond: 100,
  closeTimeoutMs: 5_000,
  idleTimeoutMs: Infinity,
} as const;

/** Why a user's state was not restored. */
export type StateRefusal =
  | CookieRefusal
  /** Larger than `maxCookieBytes`. */
  | 'too-large'
  /** It arrived after application messages. */
  | 'late'
  /** The session has already echoed a later cookie to this element. */
  | 'stale';

/** Callbacks of a served session. They are never called inside a call of the session's own methods. */
export interface ServedSessionHandler {
  /**
   * The session began at another element and continues here from this state. Called at most once, before any message.
   * @param origin undefined if the cookie does not contain it
   * @param change the last one that `sendChange` has sent since that state
   * @param parts if `sendParts` has sent the state, which is then the private part
   */
  onState(state: Uint8Array, origin: CookieOrigin | undefined, change?: Uint8Array, parts?: StateParts): void;
  /**
   * The session began at another element, but its state cannot be trusted. It starts again here or is being rejected,
   * see `refusedCookie`.
   */
  onStateRefused(reason: StateRefusal): void;
  /** The seal has thrown while it opened a cookie, and the session was aborted. Default: the exception propagates. */
  onSealFailed?(thrown: unknown): void;
  /** An application message; ASAP's messages are handled internally. */
  onMessage(message: Message): void;
  /** There is room again after `send` returned false. */
  onWritable(): void;
  /** An application message has arrived after `close` or `reject`, and was dropped. */
  onMessageDropped?(): void;
  /** The connection has ended, but `onDown` waits behind messages until the application resumes. */
  onEndPending?(): void;
  /** The last callback. */
  onDown(reason: DownReason, undelivered: readonly Message[]): void;
}

export type SendCookieResult =
  | 'sent'
  /** The state does not fit into a cookie. */
  | 'too-large'
  /** The session is over. */
  | 'ended';

/**
 * The pool element's side of a session, on one accepted association. Pass it to the transport as the association's
 * handler.
 *
 * To reject a user, it sends an ASAP_ERROR with cause 6, lack of resources (10 for a refused cookie), and closes
 * gracefully. To hand it over, it sends a cookie and closes gracefully. A user that runs RSPLIB ignores the error and
 * starts its failover when the association closes.
 */
export class ServedSession implements AssociationHandler {
  readonly #association: Association;
  readonly #options: ServedSessionOptions &
    Required<Pick<ServedSessionOptions, keyof typeof servedSessionDefaults>>;
  readonly #control: ControlChannel;
  readonly #handler: ServedSessionHandler;
  /** Runs until the user has sent something. */
  readonly #watchdog: SilenceWatchdog;
  #echoSeen = false;
  #messageSeen = false;
  #phase: 'open' | 'ended-here' | 'disconnected' = 'open';
  #closeWatchdog: CloseWatchdog | undefined;
  readonly #cookies: IssuedCookies;
  #userJoins = false;
  #backlog: SendBacklog | undefined;

  /**
   * @param handlerOf creates the handler, which may store the session; until the constructor returns it may only call
   * `reject`
   */
  constructor(
    association: Association,
    options: ServedSessionOptions,
    handlerOf: (session: ServedSession) => ServedSessionHandler,
  ) {
    this.#association = association;
    this.#options = Object.assign({}, servedSessionDefaults, options); // V8 takes ten times as long for two spreads
    const { host, profile, maxControlMessagesPerSecond, businessCard, idleTimeoutMs } = this.#options;
    const controlHandler = {
      onControlMessage: (message: AsapMessage) => this.#onControlMessage(message),
      onUndecodable: () => undefined,
      onFlood: () => this.abort(),
    };
    const controlOptions = { host, profile, maxMessagesPerSecond: maxControlMessagesPerSecond };
    const sender = { send: (message: Message) => this.#transmit(message), remote: association.remote };
    this.#control = new ControlChannel(sender, controlHandler, controlOptions);
    const sessionId = (BigInt(host.randomUint32()) << 32n) | BigInt(host.randomUint32());
    this.#cookies = new IssuedCookies(options.seal, options.poolHandle, sessionId);
    if (businessCard !== undefined) this.sendBusinessCard(businessCard);
    this.#watchdog = new SilenceWatchdog(host, idleTimeoutMs, () => this.#userIdle());
    this.#watchdog.start();
    this.#handler = handlerOf(this);
  }

  /** Whether this side has closed, rejected or aborted the session. `send` then drops messages. */
  get wasEndedHere(): boolean {
    return this.#phase === 'ended-here';
  }

  /** Whether this side has begun a graceful close, whatever has become of it. */
  get wasClosedHere(): boolean {
    return this.#closeWatchdog !== undefined;
  }

  get #ended(): boolean {
    return this.#phase !== 'open';
  }

  /** The user's address as this side sees it. */
  get remote(): Association['remote'] {
    return this.#association.remote;
  }

  /** The name that the user has proven by TLS. */
  get identity(): string | undefined {
    return this.#association.identity;
  }

  /** The session's identifier in its cookies, and the sequence number of the last cookie that was sent or restored. */
  get order(): CookieOrder {
    return this.#cookies.order;
  }

  /**
   * @returns false if the sender should wait for `onWritable` before it sends more; this message is accepted anyway
   * @throws TransportError for a message that no transport can carry, and for ASAP's payload protocol identifier
   */
  send(message: Message): boolean {
    checkIsNotControl(message);
    return this.#ended || this.#transmit(message);
  }

  /** From now on, what is sent without room waits in this session, and not in the transport, which has a limit. The caller must set its own. */
  keepBacklog(): void {
    this.#backlog ??= new SendBacklog(this.#association);
  }

  /** As {@link Association.setIdleCheck}. */
  setIdleCheck(isIdle: () => boolean): void {
    this.#association.setIdleCheck?.(isIdle);
  }

  get backlogBytes(): number {
    return this.#backlog?.sizeBytes ?? 0;
  }

  /**
   * Gives the user the state that another element can restore. Send the first cookie only in reply to a message: the
   * user may be about to echo a better one.
   */
  sendCookie(state: Uint8Array): SendCookieResult {
    return this.#ended ? 'ended' : this.#sendSealed(this.#cookies.whole(state));
  }

  /**
   * As `sendCookie`, for a state in parts. Those that have not changed are left out, if that pays and the user has said
   * that it joins cookies.
   * @throws TransportError invalid-argument if cookies are not sealed
   */
  sendParts(parts: StateParts): SendCookieResult {
    return this.#ended ? 'ended' : this.#sendSealed(this.#cookies.parts(parts, this.#userJoins));
  }

  /**
   * Gives the user only what has changed since the last `sendCookie`. The user must be able to join both: only sessions of this software are.
   * @returns 'too-large' if the whole state has to be sent: it was not yet, cannot be sealed, or leaves no room
   */
  sendChange(change: Uint8Array): SendCookieResult {
    return this.#ended ? 'ended' : this.#sendSealed(this.#cookies.change(change));
  }

  /**
   * Recommends elements for a failover, best first (RFC 5352 section 3.9). An empty list is not sent, because the
   * message would be malformed.
   * @throws WireEncodeError if it does not fit into a message
   */
  sendBusinessCard(recommended: readonly PoolElementParameter[]): void {
    const elements = isFromThisMachine(this.#association)
      ? recommended
      : recommended.flatMap((element) => elementWithoutLoopback(element) ?? []);
    if (this.#ended || elements.length === 0) return;
    this.#control.send({ type: 'business-card', poolHandle: this.#options.poolHandle, elements });
  }

  /**
   * "Reject and try another": the user continues at another element with everything that it has sent, and does not
   * report this one. Only use it before acting on a message or sending one.
   */
  reject(): void {
    this.#reject(CauseCode.lackOfResources);
  }

  /**
   * Moves the user to another element before a shutdown: sends a last cookie and closes gracefully. Does not close if
   * the state is too large.
   */
  handOver(state: Uint8Array): SendCookieResult {
    const result = this.sendCookie(state);
    if (result === 'sent') this.close();
    return result;
  }

  /** Stops reading, so that a slow service slows down its user. */
  pause(): void {
    this.#association.pause();
  }

  resume(): void {
    this.#association.resume();
  }

  /**
   * Delivers queued messages, then closes. Messages that still arrive are dropped. The user fails over unless it has
   * finished too.
   */
  close(): void {
    if (this.#ended) return;
    this.#phase = 'ended-here';
    this.#watchdog.stop();
    this.#association.resume(); // otherwise the user's part of the closing would never be read
    (this.#backlog ?? this.#association).close();
    const { host, closeTimeoutMs } = this.#options;
    this.#closeWatchdog = new CloseWatchdog(host, closeTimeoutMs, this.#association, () =>
      this.#association.abort(),
    );
  }

  /** Ends the session at once. To the user this is a failure. */
  abort(): void {
    if (!this.#ended) this.#phase = 'ended-here';
    this.#watchdog.stop();
    this.#association.abort();
  }

  onUp(): void {
    // accepted associations are up from the start
  }

  onMessage(message: Message): void {
    if (message.payloadProtocolId === PayloadProtocol.asap) {
      if (!this.#ended) this.#control.receive(message);
      return;
    }
    if (this.#ended) {
      this.#handler.onMessageDropped?.();
      return;
    }
    if (!this.#messageSeen) this.#watchdog.stop();
    this.#messageSeen = true;
    this.#handler.onMessage(message);
  }

  onWritable(): void {
    if (this.#backlog?.onWritable() !== false && !this.#ended) this.#handler.onWritable();
  }

  onProgress(direction: ProgressDirection): void {
    if (direction === 'in' && !this.#messageSeen) this.#watchdog.heard();
    if (direction === 'out') this.#closeWatchdog?.progressed();
  }

  onEndPending(): void {
    this.#handler.onEndPending?.();
  }

  onDown(reason: DownReason, undelivered: readonly Message[]): void {
    if (!this.#ended) this.#phase = 'disconnected';
    this.#watchdog.stop();
    this.#closeWatchdog?.stop();
    const messages = [...undelivered, ...(this.#backlog?.takeAll() ?? [])].filter(
      ({ payloadProtocolId }) => payloadProtocolId !== PayloadProtocol.asap,
    );
    this.#handler.onDown(reason, messages);
  }

  #transmit(message: Message): boolean {
    return (this.#backlog ?? this.#association).send(message);
  }

  #onControlMessage(message: AsapMessage): void {
    if (message.type === 'cookie-echo' && sameBytes(message.cookie, joinOffer)) this.#userJoins = true;
    else if (message.type === 'cookie-echo' && !this.#echoSeen) this.#onCookieEcho(message.cookie);
    else if (message.type === 'error')
      this.#options.host.log('info', 'user reports an error', { causes: message.causes });
    else this.#control.ignore(message);
  }

  #onCookieEcho(cookie: Uint8Array): void {
    this.#echoSeen = true;
    this.#watchdog.stop();
    let opened;
    try {
      opened = this.#messageSeen ? ('late' as const) : this.#open(cookie);
    } catch (thrown) {
      if (this.#handler.onSealFailed === undefined) throw thrown;
      this.abort();
      this.#handler.onSealFailed(thrown);
      return;
    }
    if (typeof opened !== 'string') {
      const { state, origin, change, parts } = opened;
      if (origin !== undefined)
        this.#cookies.order = { sessionId: origin.sessionId, sequence: origin.sequence };
      this.#handler.onState(state, origin, change, parts);
      return;
    }
    const { host, refusedCookie } = this.#options;
    const text = `a client's state was not restored (${opened}); check that all servers have the same state keys, and that 'maxAgeMs' is long enough`;
    host.log('warn', 'state cookie refused', { text, peer: this.remote, reason: opened });
    this.#handler.onStateRefused(opened);
    if (refusedCookie === 'reject') this.#reject(CauseCode.securityRejection);
  }

  #open(cookie: Uint8Array): Extract<OpenedCookie, { ok: true }> | StateRefusal {
    const { seal, poolHandle, history, maxCookieBytes: maxBytes } = this.#options;
    if (cookie.length > maxBytes) return 'too-large';
    const opened = seal.open(cookie, poolHandle);
    if (!opened.ok) return opened.reason;
    if (opened.origin !== undefined && history?.accept(opened.origin) === false) return 'stale';
    return opened;
  }

  #sendSealed(cookie: Uint8Array | undefined): SendCookieResult {
    if (cookie === undefined) return 'too-large';
    this.#control.send({ type: 'cookie', cookie });
    return 'sent';
  }

  #userIdle(): void {
    this.#options.host.log('info', 'idle user closed', { peer: this.remote });
    this.close();
  }

  #reject(code: number): void {
    if (this.#ended) return;
    this.#control.send({ type: 'error', causes: [{ code, data: new Uint8Array(0) }] });
    this.close();
  }
}
