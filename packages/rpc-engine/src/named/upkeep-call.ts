import type { Timer } from '@rserpool/pool-engine';
import { abandonment, stepFields } from '../audit-log.ts';
import type { CallFailure } from '../call-failures.ts';
import { sealMethod } from '../call-messages.ts';
import type { CallOrder, CallOutcome } from '../client/call-order.ts';
import { fromBase64, toBase64 } from '../value-notes.ts';
import { decodeText, encodeValue } from '../values.ts';
import { abandonMethod, unfinishedMethod } from './named-protocol.ts';
import type { NamedHead, OpenedCall, OpenedJournal, StartedStep } from './named-protocol.ts';
import { isLive, withOpenDropped } from './session-entry.ts';
import type { OpenCall } from './session-entry.ts';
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
  /** Never for a page. */
  readonly steps: readonly StartedStep[] | undefined;
}

/** What the servers have told of the open call. */
type Inspection = OpenedCall & Partial<OpenedJournal> & Pick<FoundCall, 'isPermitted'>;

/**
 * An operation that runs no method of the class: `$unfinished`, `$abandon`, or a new seal.
 *
 * The first two pass the hooks under their own name, so that a stranger gets the same answer whatever the entry has. They then pass them under
 * the name of the open call's method, so that a hook which reserves that method also protects its calls. A caller without that permission
 * can neither abandon the call nor see its input. For a page, a call of a method that its handler does not list does not exist.
 */
export class UpkeepCall extends StoreCall {
  /** Which call to abandon. Without an id in the input, it is the one that the first read finds. */
  #target: string | undefined;
  /** The caller is known to have permission to abandon that call. */
  #isPermitted = false;
  /** Defined while it waits for the lease of an abandoned call to end. */
  #leaseTimer: Timer | undefined;

  protected decide(): void {
    if (this.order.method === unfinishedMethod) this.#find();
    else if (this.order.method === abandonMethod) this.#abandon();
    else this.#reseal();
  }

  protected override get mayBeDone(): boolean {
    return super.mayBeDone || this.#leaseTimer !== undefined;
  }

  protected override end(outcome: CallOutcome): void {
    this.#leaseTimer?.cancel();
    super.end(outcome);
  }

  #find(): void {
    const { open } = this.access.entry;
    this.#inspect(open, (call) => {
      if (open === undefined || call === undefined) return this.end({ result: undefined });
      const { id, startedAtMs, isStopped } = open;
      const { method, input, isPermitted, steps } = call;
      const ageMs = Math.max(0, this.nowMs - startedAtMs);
      const isRunning = isLive(open, this.nowMs) && !isStopped;
      const found: FoundCall = { method, input, id, ageMs, isRunning, isStopped, isPermitted, steps };
      this.end({ result: found });
    });
  }

  #abandon(): void {
    const { input } = this.order;
    const { open: found } = this.access.entry;
    this.#target ??= typeof input === 'string' ? String(decodeText(input)) : found?.id;
    const open = found?.id === this.#target ? found : undefined;
    if (open === undefined) return this.#inspect(undefined, () => this.#endAfterLease());
    if (this.#isPermitted && this.#mustWaitFor(open)) return this.readAgain(pollMs);
    this.#inspect(open, (call) => {
      if (call === undefined) return this.end({ result: undefined });
      this.#isPermitted = true;
      this.#drop(open, call);
    });
  }

  /**
   * The next write of a holder that still runs the call is refused, so it confirms no further attempt of a step. If the journal has grown,
   * the log would lack steps that have run. This then only takes the call from its holder, and inspects it again.
   */
  #drop(inspected: OpenCall, call: Inspection): void {
    const { holder, access } = this;
    const { state } = access.entry;
    const textOf = ({ parts, journal }: OpenCall): string => JSON.stringify([parts, journal]);
    this.#seal(encodeValue({ abandon: true }), (sealed) =>
      access.update(
        ({ open, ...rest }) => {
          if (open?.id !== inspected.id || rest.state !== state || this.#mustWaitFor(open)) return undefined;
          if (textOf(open) !== textOf(inspected)) return { ...rest, open: { ...open, holder } };
          return withOpenDropped({ ...rest, open, state: sealed }, holder, this.nowMs);
        },
        () => this.#afterDrop(call),
      ),
    );
  }

  /** The entry tells whether the write has taken effect, even if another write has followed it. */
  #afterDrop({ method, key, steps }: Inspection): void {
    if (!this.access.entry.ended.some(({ holder }) => holder === this.holder)) return this.decide();
    const fields = { pool: this.home.parts.pool, session: this.home.id, method, key };
    this.host.log('warn', abandonment.event, {
      text: abandonment.text,
      ...fields,
      ...(steps && stepFields(steps)),
    });
    this.#endAfterLease();
  }

  /** A confirmation may be on its way to a server, which accepts it only during the lease. Another caller may have dropped the call. */
  #endAfterLease(): void {
    const { nowMs } = this;
    const leases = this.access.entry.ended.map(({ holder, untilMs = 0 }) => ({ holder, untilMs }));
    const leftMs = leases.filter((lease) => isLive(lease, nowMs)).map(({ untilMs }) => untilMs - nowMs);
    const end = (): void => this.end({ result: undefined });
    if (leftMs.length === 0) end();
    else this.#leaseTimer = this.host.setTimer(Math.max(...leftMs), end);
  }

  /** Cleanup and a group of steps run to their end. */
  #mustWaitFor(open: OpenCall): boolean {
    return open.steps === 'uninterrupted' && isLive(open, this.nowMs);
  }

  #reseal(): void {
    const { state } = this.access.entry;
    if (state === null) return this.end({ result: false });
    this.#seal(undefined, (sealed, isOutdated) => {
      if (!isOutdated) return this.end({ result: false });
      this.access.update(
        (entry) => (entry.state === state ? { ...entry, state: sealed } : undefined),
        (isWritten) => (isWritten ? this.end({ result: true }) : this.decide()),
      );
    });
  }

  #seal(input: CallOrder['input'], onSealed: (state: string, isOutdated: boolean) => void): void {
    this.ask({ method: sealMethod, input, named: { call: this.holder } }, ({ cookie, verdict }) => {
      if (cookie === undefined) throw new TypeError('a server has answered without a cookie');
      onSealed(toBase64(cookie), verdict !== 'read');
    });
  }

  /** @param onFound gets undefined if there is no call that the caller may know of */
  #inspect(open: OpenCall | undefined, onFound: (call: Inspection | undefined) => void): void {
    if (open === undefined) return this.#askServers(undefined, undefined, onFound);
    this.access.readJournal(open, (segments) => {
      if (segments !== undefined) return this.#askServers(open, segments.map(fromBase64), onFound);
      // Its parts are deleted when the call ends. If it has not, they are damaged, and the call can still be abandoned.
      this.access.read(() =>
        this.access.entry.open?.id === open.id ? this.#askServers(open, undefined, onFound) : this.decide(),
      );
    });
  }

  #askServers(
    open: OpenCall | undefined,
    journal: Uint8Array[] | undefined,
    onFound: (call: Inspection | undefined) => void,
  ): void {
    const { method, page } = this.order;
    const { listed, abandonable } = this.home.parts.pageMethods ?? {};
    const input = method === unfinishedMethod ? journal?.[0] : undefined;
    this.ask({ method, input, named: this.#checkHead }, ({ result }) => {
      const call = open && (result as OpenedCall | undefined);
      if (call === undefined || (page !== undefined && listed?.has(call.method) !== true)) onFound(undefined);
      else if (page === undefined) this.#askPermission(call, journal, onFound);
      else if (method === unfinishedMethod) this.#askPermission(call, undefined, onFound);
      else if (abandonable?.has(call.method) === true) this.#askPermission(call, journal, onFound);
      else this.fail(notAbandonable(call.method));
    });
  }

  /** @param journal the server also reads its steps. One of 1.0.0 rejects it, as any does if it is damaged, and is asked again without it. */
  #askPermission(
    call: OpenedCall,
    journal: Uint8Array[] | undefined,
    onFound: (call: Inspection) => void,
  ): void {
    const { method } = call;
    const position = { attempts: 0, items: 0 };
    const page =
      journal && ({ routing: 'returning', position, journal, hasLeft: false, ownerKey: undefined } as const);
    const hideInput = (): void => onFound({ method, input: undefined, isPermitted: false });
    const onRefused = this.order.method === unfinishedMethod ? hideInput : undefined;
    this.ask(
      { method, named: this.#checkHead, page },
      ({ result }) => onFound({ ...call, ...(result as OpenedJournal | undefined), isPermitted: true }),
      journal === undefined ? onRefused : () => this.#askPermission(call, undefined, onFound),
    );
  }

  get #checkHead(): NamedHead {
    return { call: this.holder, checks: true, isOfPage: this.order.page && true };
  }
}

function notAbandonable(method: string): CallFailure {
  return {
    code: 'access-denied',
    isReply: true, // a relay hides the text of other failures from pages
    message: `abandon: a page may not abandon a call of '${method}'. Resume the call, abandon it in server code, or list the method in the handler's option 'abandonable'.`,
  };
}
