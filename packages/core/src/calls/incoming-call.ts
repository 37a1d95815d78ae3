import { textBytes } from '@rserpool/wire';
import { TransportError } from '../port/transport-error.ts';
import { concatenate } from '../session/sealed-cookie-format.ts';
import { callFailures, diverged } from './call-failures.ts';
import type { CallFailure } from './call-failures.ts';
import { sealMethod, streamWindow, uploadWindow } from './call-messages.ts';
import type { CallHead, CallMeta, Received } from './call-messages.ts';
import type { ScheduledCall } from './call-scheduler.ts';
import type { CallerClock } from './caller-clock.ts';
import type { ClientLink } from './client-link.ts';
import type { HostedSession } from './hosted-session.ts';
import { ItemChecksum } from './item-checksum.ts';
import type { CallKind, RunningCall, ServedCall } from './served-call.ts';
import { StreamState } from './stream-state.ts';
import { losslessCodec } from './value-codec.ts';
import { bytesOf, decodeText, essenceOf, forOldClient } from './values.ts';
import type { EncodedValue } from './values.ts';

/** What a waiting call costs beside its input. */
const waitingCallBytes = 512;

/** A call at its server, from its arrival to its answer. */
export class IncomingCall implements ServedCall, ScheduledCall {
  readonly head: CallHead;
  readonly session: HostedSession;
  readonly kind: CallKind | undefined;
  readonly #link: ClientLink;
  readonly #clock: CallerClock;
  readonly #readAtMs: number;
  readonly #encoded: EncodedValue;
  input: unknown;
  readyAtMs: number;
  deadlineMs: number;
  withdrawnAtMs = Infinity;
  received: number;
  phase: 'waiting' | 'running' | 'streaming' | 'over' = 'waiting';
  #startedAtMs = 0;
  #handler: RunningCall | undefined;
  #key: string | undefined;
  #state: object = {};
  #streamState: StreamState | undefined;
  /** Of the items of this run, and of those that the caller had before it. */
  #checksum: ItemChecksum | undefined;
  #expected: string | undefined;
  /** Counts from the first item that the caller ever got. */
  #yielded = 0;
  #taken: number;
  #isPaced = false;
  #parts = 0;
  #partsAllowed = 0;

  constructor(
    { head, value, encoded }: Received<CallHead>,
    link: ClientLink,
    session: HostedSession,
    clock: CallerClock,
  ) {
    this.head = head;
    this.session = session;
    this.kind = link.options.service.kindOf(head.method);
    this.#link = link;
    this.#encoded = encoded;
    this.input = value;
    this.#clock = clock;
    this.#readAtMs = link.options.host.nowMs();
    this.readyAtMs = head.at === undefined ? this.#readAtMs : clock.sentAtMs(head.at, this.#readAtMs);
    this.deadlineMs = this.readyAtMs + (head.left ?? Infinity);
    this.received = head.received;
    this.#expected = head.checksum;
    this.#taken = head.taken;
    link.calls.set(head.id, this);
    link.countWaiting(this.#sizeBytes);
  }

  get method(): string {
    return this.head.method;
  }

  get attempt(): number {
    return this.head.attempt;
  }

  get meta(): CallMeta {
    return this.head.meta ?? {};
  }

  get upload(): string | undefined {
    return this.head.upload;
  }

  get hasSession(): boolean {
    return this.head.session !== undefined || this.#link.hello.hasState;
  }

  get identity(): string | undefined {
    return this.#link.connection.identity;
  }

  get leftMs(): number {
    return this.deadlineMs - this.#link.options.host.nowMs();
  }

  /** Without the input, a caller could go back to an older state and use the key of a small payment for a large one. */
  get key(): string {
    if (this.#key !== undefined) return this.#key;
    const { hello, options } = this.#link;
    const { key, id, repeats = id, method } = this.head;
    const name = JSON.stringify(key === undefined ? [hello.session, repeats, method] : [key, method]);
    this.#key = options.digest(concatenate(textBytes(name), bytesOf(essenceOf(this.#encoded))));
    return this.#key;
  }

  get #sizeBytes(): number {
    return (this.#encoded?.length ?? 0) + waitingCallBytes;
  }

  get #isOver(): boolean {
    return this.phase === 'over';
  }

  defer(): boolean {
    return this.#link.defer(this);
  }

  start(): void {
    const { host, service } = this.#link.options;
    const { kept } = this.session;
    this.#enter('running');
    this.#startedAtMs = host.nowMs();
    try {
      this.#readState();
    } catch (thrown) {
      this.fail({ code: callFailures.failed, message: `the constructor threw: ${String(thrown)}` });
      return;
    }
    if (this.method === sealMethod) this.done(undefined);
    else if (kept === undefined || this.kind !== 'read' || this.beginStream(false))
      this.#handler = service.run(this, this.#state);
  }

  shed(): void {
    if (this.leftMs > 0) this.session.shed(this);
    else this.fail({ code: 'timeout', message: `${this.method}: its time was over before its turn came` });
  }

  restart(runsAgain: boolean): object {
    const { kept } = this.session;
    if (typeof this.#encoded === 'string') this.input = decodeText(this.#encoded);
    else if (this.#encoded !== undefined) (this.input as Uint8Array).set(this.#encoded);
    if (this.#yielded > this.received) {
      this.received = this.#yielded;
      this.#expected = this.#checksum?.text;
    }
    if (runsAgain) this.#yielded = 0;
    this.#checksum = undefined;
    if (kept === undefined) return this.#state;
    this.#readState();
    this.#streamState &&= new StreamState(kept, this.#state);
    return this.#state;
  }

  continues(): void {
    if (this.#yielded === 0) this.#yielded = this.received;
  }

  beginStream(isPaced: boolean): boolean {
    if (this.phase !== 'running') return !this.#isOver;
    const { scheduler, isShared } = this.#link;
    const { kept } = this.session;
    if (scheduler.streams >= scheduler.limits.maxStreams) {
      const message = `${this.method}: the server has ${scheduler.streams} streams, which is 'maxStreams'`;
      this.fail({ code: callFailures.overloaded, message });
      return false;
    }
    if (this.head.firm !== true) this.deadlineMs = Infinity;
    this.#isPaced = isPaced && isShared;
    if (this.kind === 'change' || this.kind === 'read')
      this.#streamState = kept && new StreamState(kept, this.#state);
    this.#enter('streaming');
    this.session.onStream(this);
    return true;
  }

  /** @throws TransportError for an item that cannot travel */
  item(value: unknown): boolean {
    const conflict = this.#streamState?.failure;
    if (conflict !== undefined) this.abandon({ ...conflict, done: 'yes' });
    if (!this.beginStream(false)) return true; // it need not wait for anything
    const item = this.#encode(value, 'item');
    (this.#checksum ??= new ItemChecksum()).add(item);
    if (++this.#yielded <= this.received) {
      const isLast = this.#yielded === this.received && this.#expected !== undefined;
      if (isLast && this.#checksum.text !== this.#expected)
        this.abandon(diverged(this.method, this.received));
    } else if (this.#taken !== Infinity) {
      const hasChanged = this.#isPaced && this.#streamState?.hasChanged === true;
      const paced = hasChanged ? 'changed' : 'unchanged';
      this.session.answer('item', this.head.id, item, this.#isPaced ? paced : undefined);
    }
    return this.#isOver || this.hasRoom;
  }

  get hasRoom(): boolean {
    return !this.#link.isCongested && this.#yielded < this.#taken + (this.#isPaced ? 1 : streamWindow);
  }

  onTaken(taken: number): void {
    this.#taken = Math.max(this.#taken, taken);
    if (this.hasRoom) this.#handler?.onRoom();
  }

  /** Another call has changed the state. */
  onChange(): void {
    this.#streamState?.refresh();
  }

  pull(taken: number): void {
    if (this.#isOver || this.#partsAllowed - taken > uploadWindow / 2) return;
    this.#partsAllowed = taken + uploadWindow;
    this.#link.send({ type: 'pull', id: this.head.id, taken });
  }

  onPart(value: unknown, done: boolean): void {
    if (++this.#parts <= this.#partsAllowed) this.#handler?.onPart?.({ done, value });
    else this.abandon({ code: callFailures.failed, message: 'a part of an upload was not asked for' });
  }

  cancel(): void {
    if (this.phase === 'waiting') {
      this.fail({ code: callFailures.withdrawn, message: 'taken back before it began' });
      return;
    }
    this.withdrawnAtMs = Math.min(this.withdrawnAtMs, this.#link.options.host.nowMs());
    this.#handler?.onWithdrawn();
    this.onTaken(Infinity); // nobody takes items any more, and its handler may be waiting for that
  }

  done(result: unknown): void {
    if (this.#isOver) return;
    if (this.#yielded < this.received) {
      this.fail(diverged(this.method, this.received));
      return;
    }
    let value: EncodedValue;
    try {
      value = this.#encode(result, 'result');
    } catch (thrown) {
      this.fail({ ...notData(thrown), done: 'yes' });
      return;
    }
    if (this.kind === 'snapshot') this.#end('result', value);
    else if (this.#streamState === undefined) this.#commit(value);
    else this.session.betweenCalls(() => this.#commit(value));
  }

  fail(failure: CallFailure): void {
    if (this.#isOver) return;
    // The state is as before. A handler that has asked for its key has probably done more than change the state.
    const isUndone = failure.done === 'yes' && this.session.kept !== undefined;
    const beyondState = this.#key === undefined ? undefined : 'perhaps';
    const { code, message, data } = failure;
    const done = isUndone ? beyondState : failure.done;
    let value: EncodedValue;
    try {
      value = this.#encode({ code, message, data, done }, 'error');
    } catch (thrown) {
      const text = `${message.slice(0, 1_000)} (${notData(thrown).message})`;
      value = JSON.stringify({ code, message: text, done });
    }
    this.#end('error', value);
  }

  /** Ends the call although its handler has not. @param failure undefined: nobody gets an answer */
  abandon(failure?: CallFailure): void {
    if (failure === undefined) this.#enter('over');
    else this.fail(failure);
    this.#handler?.onWithdrawn();
  }

  #readState(): void {
    const { kept } = this.session;
    if (kept !== undefined) this.#state = this.kind === 'snapshot' ? kept.copy() : kept.read();
  }

  #commit(value: EncodedValue): void {
    if (this.#isOver) return;
    let failure: CallFailure | undefined;
    try {
      failure = this.#streamState ? this.#streamState.commit() : this.session.kept?.replace(this.#state);
    } catch (thrown) {
      failure = notData(thrown);
    }
    if (failure === undefined) this.#end('result', value);
    else this.fail({ ...failure, done: 'yes' });
  }

  #end(type: 'result' | 'error', value: EncodedValue): void {
    this.session.onEnd(this, type, value);
    this.#enter('over');
    this.session.goOn();
  }

  /** Gives back the room that the last phase took. */
  #enter(phase: IncomingCall['phase']): void {
    const link = this.#link;
    const { scheduler } = link;
    const last = this.phase;
    this.phase = phase;
    if (phase === 'over') link.calls.delete(this.head.id);
    if (phase === 'streaming') scheduler.streams++;
    if (last === 'streaming') scheduler.streams--;
    if (last === 'running') scheduler.finish(this.method, link.options.host.nowMs() - this.#startedAtMs);
    if (last !== 'waiting') return;
    scheduler.remove(this);
    this.#clock.onHeldUp(link.options.host.nowMs() - this.#readAtMs); // a full connection is not read
    link.countWaiting(-this.#sizeBytes);
  }

  #encode(value: unknown, name: string): EncodedValue {
    const { codec = losslessCodec } = this.#link.options.service;
    const encoded = codec.encode(value, name);
    return this.#link.isShared ? encoded : forOldClient(encoded);
  }
}

function notData(thrown: unknown): CallFailure {
  if (!(thrown instanceof TransportError)) throw thrown;
  return { code: callFailures.notData, message: thrown.message };
}
