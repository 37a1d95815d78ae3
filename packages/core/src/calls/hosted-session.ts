import { callFailures } from './call-failures.ts';
import type { Answer } from './call-messages.ts';
import type { HeldSession } from './call-scheduler.ts';
import type { ClientLink } from './client-link.ts';
import type { IncomingCall } from './incoming-call.ts';
import type { KeptState } from './kept-state.ts';
import type { StateCookies } from './state-cookies.ts';
import type { EncodedValue } from './values.ts';

/** An answer of this length leaves room for a cookie in its message. */
const maxLengthBesideCookie = 262_144;

export interface HostedSessionParts {
  readonly link: ClientLink;
  /** As the client has named it. Undefined for the calls that name no session. */
  readonly id: number | undefined;
  /** Undefined without a state: calls then run side by side. */
  readonly kept?: KeptState | undefined;
  /** Undefined if the connection seals. */
  readonly cookies?: StateCookies | undefined;
  /** It has ended here. */
  readonly onGone: () => void;
}

/** A session while it is at a server: the order of its calls, and the cookies that make their answers count. */
export class HostedSession implements HeldSession {
  readonly kept: KeptState | undefined;
  readonly #parts: HostedSessionParts;
  readonly #link: ClientLink;
  readonly #calls = new Set<IncomingCall>();
  /** With a state: the call whose turn it is, those behind it, and streams that want to end. */
  #current: IncomingCall | undefined;
  readonly #waiting: IncomingCall[] = [];
  readonly #endings: (() => void)[] = [];
  #streams = 0;
  /** At first, so that a state which is only read also gets the newest key. */
  #owesWhole = true;
  #isSaving = false;
  #isGoingOn = false;
  #phase: 'open' | 'leaving' | 'cutting' | 'gone' = 'open';

  constructor(parts: HostedSessionParts) {
    this.kept = parts.kept;
    this.#parts = parts;
    this.#link = parts.link;
  }

  /** A client of version 1 would bring it back at once. */
  get isIdle(): boolean {
    return this.#calls.size === 0 && this.#link.isShared;
  }

  get hasStreams(): boolean {
    return this.#streams > 0;
  }

  get hasWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  /** The reader of a stream may wait for other calls, so these go on as long as it does. */
  get #startsCalls(): boolean {
    return this.#phase === 'open' || (this.#phase === 'leaving' && this.hasStreams);
  }

  add(call: IncomingCall): void {
    this.#calls.add(call);
    const waits = this.#current !== undefined && call.kind !== 'snapshot';
    if (waits || !this.#startsCalls) this.#waiting.push(call);
    else this.#schedule(call);
  }

  /** Runs when no call is working on the state. */
  betweenCalls(act: () => void): void {
    if (this.#current?.phase === 'running') this.#endings.push(act);
    else act();
  }

  onStream(call: IncomingCall): void {
    this.#streams++;
    if (this.#current === call && call.kind !== 'exclusive') this.#current = undefined;
    this.goOn();
  }

  onEnd(call: IncomingCall, type: 'result' | 'error', value: EncodedValue): void {
    this.#calls.delete(call);
    if (call.phase === 'streaming') this.#streams--;
    if (this.#current === call) this.#current = undefined;
    else if (this.#waiting.includes(call)) this.#waiting.splice(this.#waiting.indexOf(call), 1);
    if (call.head.whole === true) this.#owesWhole = true;
    this.answer(type, call.head.id, value);
    if (this.kept === undefined) return;
    if (this.hasStreams) for (const other of this.#calls) other.onChange();
    if (this.#link.options.movesSessions === true && this.#phase === 'open') this.#phase = 'leaving';
  }

  /** Starts what may run now. */
  goOn(): void {
    if (this.#isGoingOn) return; // a call has ended as soon as it was started
    this.#isGoingOn = true;
    while (this.#step());
    this.#isGoingOn = false;
    if (this.#startsCalls || this.#phase === 'gone') return;
    for (const { phase } of this.#calls) if (phase === 'running') return;
    this.#sendAway('moved');
  }

  /** Sends an answer, and with it or after it the cookie that makes it count. One is enough for all calls that end in the same turn. */
  answer(type: Answer['type'], id: number, value: EncodedValue, paced?: Answer['paced']): void {
    const head = { type, id, state: this.kept?.number ?? 0, paced };
    const isLast = !this.hasWaiting;
    if (isLast && this.#link.isShared && (value?.length ?? 0) <= maxLengthBesideCookie) {
      this.#link.send(head, value, this.#seal());
      return;
    }
    this.#link.send(head, value);
    if (isLast) this.save();
    else this.#saveSoon();
  }

  /** Sends a cookie, if one is due. */
  save(): void {
    const cookie = this.#seal();
    const { id } = this.#parts;
    if (cookie === undefined) return;
    if (id === undefined) this.#link.connection.sendCookie(cookie);
    else this.#link.send({ type: 'cookie', session: id }, undefined, cookie);
  }

  sealAgain(): void {
    if (this.#owesWhole) return; // it comes with the next answer
    this.#owesWhole = true;
    this.save();
  }

  /** The server has no room or no time for a call. Another one may have, but a session can only go there as a whole. */
  shed(call: IncomingCall): void {
    const link = this.#link;
    if (link.isShared && this.#parts.id === undefined) {
      this.#calls.delete(call);
      call.abandon();
      link.send({ type: 'away', id: call.head.id, reason: 'overloaded', begun: [] });
    } else if (link.isShared && this.#begun.length === 0) this.#sendAway('overloaded');
    else
      call.fail({ code: callFailures.overloaded, message: `${call.method}: the server has too many calls` });
  }

  /** @param cutsStreams they then continue at the next server */
  leave(cutsStreams = false): void {
    if (this.#phase === 'gone' || this.#phase === 'cutting') return;
    this.#phase = cutsStreams ? 'cutting' : 'leaving';
    this.goOn();
  }

  /** Forgets the session. The ends of its calls are nobody's business now. */
  drop(): void {
    if (this.#phase === 'gone') return;
    this.#phase = 'gone';
    // Those that wait go first, or they would get the room of the others.
    for (const call of this.#calls) if (call.phase === 'waiting') call.abandon();
    for (const call of this.#begun) call.abandon();
    this.#calls.clear();
    if (this.kept?.hasLateChanges === true) {
      const text = 'a field was changed after its call had ended: await what changes the state';
      this.#link.options.host.log('error', 'change of a state lost', { text });
    }
    this.#parts.onGone();
  }

  get #begun(): IncomingCall[] {
    return [...this.#calls].filter(({ phase }) => phase === 'running' || phase === 'streaming');
  }

  /** Ends a stream, or gives a call its turn. @returns false if there is nothing to do */
  #step(): boolean {
    if (this.#endings.length > 0 && this.#current?.phase !== 'running') {
      this.#endings.shift()?.();
      return true;
    }
    const next = this.#current === undefined && this.#startsCalls ? this.#waiting.shift() : undefined;
    if (next === undefined) return false;
    next.readyAtMs = this.#link.options.host.nowMs(); // to wait for one's own session is no overload
    this.#schedule(next);
    return true;
  }

  #schedule(call: IncomingCall): void {
    if (this.kept !== undefined && call.kind !== 'snapshot') this.#current = call;
    this.#link.scheduler.add(call);
  }

  #sendAway(reason: 'moved' | 'overloaded'): void {
    const link = this.#link;
    const { id } = this.#parts;
    const begun = this.#begun.map(({ head }) => head.id);
    if (this.#isSaving) this.save();
    if (id !== undefined) link.send({ type: 'away', id, reason, begun });
    else if (link.isShared)
      for (const { head, phase } of this.#calls)
        link.send({ type: 'away', id: head.id, reason, begun: phase === 'waiting' ? [] : [head.id] });
    // Without a state, the caller has to hear that nobody has begun what is left: some of it must run once only.
    else if (
      this.kept === undefined &&
      !this.#begun.some(({ method }) => link.options.service.once.has(method))
    )
      link.connection.reject();
    else link.connection.close();
    this.drop();
  }

  #saveSoon(): void {
    if (this.#isSaving) return;
    this.#isSaving = true;
    this.#link.options.host.setTimer(0, () => {
      this.#isSaving = false;
      if (this.#phase !== 'gone') this.save();
    });
  }

  #seal(): Uint8Array | undefined {
    const { kept, cookies, link } = this.#parts;
    if (kept === undefined || (!this.#owesWhole && kept.sentNumber === kept.number)) return undefined;
    kept.save(cookies ?? link.connection, link.hello.joins === true && !this.#owesWhole);
    this.#owesWhole = false;
    return cookies?.cookie;
  }
}
