import { callFailures } from '../call-failures.ts';
import { sealMethod } from '../call-messages.ts';
import type { CallOrder } from '../client/call-order.ts';
import { fromBase64, toBase64 } from '../value-notes.ts';
import { decodeText, encodeValue } from '../values.ts';
import { abandonMethod, unfinishedMethod } from './named-protocol.ts';
import type { OpenedCall } from './named-protocol.ts';
import { isLive, withOpenDropped } from './session-entry.ts';
import type { OpenCall, SessionEntry } from './session-entry.ts';
import { StoreCall } from './store-call.ts';

const pollMs = 100;

/** The result of `$unfinished`, if the session has a call with steps. */
export interface FoundCall extends OpenedCall {
  readonly id: string;
  readonly ageMs: number;
  readonly isRunning: boolean;
  readonly isStopped: boolean;
  /** The hooks let the caller call its method. Otherwise the input and the steps are hidden. */
  readonly isPermitted: boolean;
}

/**
 * An operation that runs no method of the class: `$unfinished`, `$abandon`, or a new seal.
 *
 * The first two pass the hooks under their own name, so that a stranger gets the same answer whatever the entry has. They then pass them under
 * the name of the open call's method, so that a hook which reserves that method also protects its calls. A caller without that permission
 * can neither abandon the call nor see its input.
 */
export class UpkeepCall extends StoreCall {
  /** Which call to abandon. Without an id in the input, it is the one that the first read finds. */
  #target: string | undefined;
  /** The open call that the caller is known to have permission for. */
  #permitted: string | undefined;

  blocks(): boolean {
    return false;
  }

  cancel(): void {
    this.fail(callFailures.withdrawn);
  }

  stop(): void {
    this.cancel();
  }

  protected decide(): void {
    if (this.order.method === unfinishedMethod) this.#find();
    else if (this.order.method === abandonMethod) this.#abandon();
    else this.#reseal();
  }

  #find(): void {
    const { open } = this.access.entry;
    this.#authorise(open, (call) => {
      if (open === undefined || call === undefined) return this.end({ result: undefined });
      const { id, startedAtMs, isStopped } = open;
      const ageMs = Math.max(0, this.nowMs - startedAtMs);
      const isRunning = isLive(open, this.nowMs) && !isStopped;
      this.end({
        result: { ...call, id, ageMs, isRunning, isStopped, isPermitted: true } satisfies FoundCall,
      });
    });
  }

  #abandon(): void {
    const { input } = this.order;
    const { open: found, state } = this.access.entry;
    this.#target ??= typeof input === 'string' ? String(decodeText(input)) : found?.id;
    const open = found?.id === this.#target ? found : undefined;
    if (open === undefined) return this.#authorise(undefined, () => this.end({ result: undefined }));
    if (this.#permitted !== open.id) {
      this.#permitted = open.id;
      return this.#authorise(open, () => this.#abandon());
    }
    if (this.#mustWaitFor(open)) return this.readAgain(pollMs);
    this.#seal(encodeValue({ abandon: true }), (sealed) =>
      // The next write of a holder that still runs the call is refused, so it starts no further step.
      this.#write((entry) =>
        entry.open?.id === open.id && entry.state === state && !this.#mustWaitFor(entry.open)
          ? withOpenDropped({ ...entry, state: sealed }, this.holder, this.nowMs)
          : undefined,
      ),
    );
  }

  /** Cleanup and a group of steps run to their end. */
  #mustWaitFor(open: OpenCall): boolean {
    return open.steps === 'uninterrupted' && isLive(open, this.nowMs);
  }

  #reseal(): void {
    const { state } = this.access.entry;
    if (state === null) return this.end({ result: false });
    this.#seal(undefined, (sealed, isOutdated) => {
      if (!isOutdated) this.end({ result: false });
      else this.#write((entry) => (entry.state === state ? { ...entry, state: sealed } : undefined), true);
    });
  }

  #write(change: (entry: SessionEntry) => SessionEntry | undefined, result?: unknown): void {
    this.access.update(change, (isWritten) => (isWritten ? this.end({ result }) : this.decide()));
  }

  #seal(input: CallOrder['input'], onSealed: (state: string, isOutdated: boolean) => void): void {
    this.ask({ method: sealMethod, input, named: { call: this.holder } }, ({ cookie, verdict }) => {
      if (cookie === undefined) throw new TypeError('a server has answered without a cookie');
      onSealed(toBase64(cookie), verdict !== 'read');
    });
  }

  #authorise(open: OpenCall | undefined, onPermitted: (call: OpenedCall | undefined) => void): void {
    if (open === undefined || this.order.method !== unfinishedMethod) this.#ask(open, undefined, onPermitted);
    else this.access.readJournal(open, (journal) => this.#ask(open, journal?.[0], onPermitted));
  }

  #ask(
    open: OpenCall | undefined,
    first: string | undefined,
    onPermitted: (call: OpenedCall | undefined) => void,
  ): void {
    const { method, page } = this.order;
    const named = { call: this.holder, checks: true, isOfPage: page && true };
    this.ask({ method, input: first === undefined ? first : fromBase64(first), named }, ({ result }) => {
      const call = open && (result as OpenedCall | undefined);
      if (call === undefined) return onPermitted(undefined);
      const hideInput = (): void => onPermitted({ method: call.method, input: undefined });
      this.ask(
        { method: call.method, named },
        () => onPermitted(call),
        method === unfinishedMethod ? hideInput : undefined,
      );
    });
  }
}
