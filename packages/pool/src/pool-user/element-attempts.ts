import type {
  Association,
  ElementConnector,
  ElementSelector,
  SelectedElement,
  Selection,
  SelectionFailure,
  Timer,
} from '@rserpool/pool-engine';
import { performance } from '@rserpool/runtime';
import type { LabelSelector, MessageTransport, PoolHandle } from '@rserpool/wire';
import { noLabelsText } from '../options/labels.ts';
import type { RegistrarAttempts } from '../network/registrar-attempts.ts';
import { ErrorCode } from '../rserpool-error.ts';
import { denied, noRegistrar, unknownPoolBecause } from '../waiting.ts';
import type { Obstacle } from '../waiting.ts';
import { noUsableServerText } from './session-errors.ts';

interface Parts {
  /** The pool, as messages name it: `pool 'X'` */
  readonly what: string;
  readonly selector: ElementSelector;
  readonly connect: ElementConnector;
  readonly addressOf: (transport: MessageTransport) => string;
  readonly registrars: RegistrarAttempts;
  readonly labels: LabelSelector | undefined;
  readonly onUnknownPool?: (obstacle: Obstacle) => void;
  /** A registrar says that this identity may not use the pool. */
  readonly onDenied?: (obstacle: Obstacle) => void;
  /** To be tried before the selector is asked. */
  readonly first?: SelectedElement | undefined;
}

/** One connection to an element. */
interface Attempt {
  readonly remote: MessageTransport;
  /** A copy once it has ended, so that its socket and buffers can be freed. */
  association: Pick<Association, 'denial' | 'tlsFailure'>;
  /** Of the attempt before it at the same address. */
  readonly earlierCause: string | undefined;
  wasUp: boolean;
  /** Infinity while it lasts. */
  endedAtMs: number;
}

/** A search tries every element again within this time, by default. An attempt that ended earlier says nothing about the present. */
const attemptLifeMs = 45_000;
const nothingToCancel: Timer = { cancel: () => undefined };

/** Watches a session's search for an element, and records what prevents it from finding one. */
export class ElementAttempts {
  readonly what: string;
  readonly selector: ElementSelector;
  readonly #parts: Parts;
  /** The element to try before the selector is asked. */
  #next: SelectedElement | undefined;
  readonly #registrars: RegistrarAttempts;
  /** Elements that this search has tried to connect to. */
  readonly #tried = new Map<string, Attempt>();
  readonly #labels: LabelSelector | undefined;
  #denial: string | undefined;
  /** Why the registrar gives this machine none of the pool's servers. */
  #withheld: string | undefined;
  #lastFound: Attempt | undefined;
  #failure: SelectionFailure = 'no-registrar';
  /** The home registrar does not know the pool. That remains the obstacle while last resorts are sought and tried. */
  #isUnknownAtHome = false;
  /** What an element speaks that has no sessions, such as `udp`. */
  #otherProtocol: string | undefined;

  constructor(parts: Parts) {
    const { what, selector, registrars, labels, first } = parts;
    this.#parts = parts;
    this.#labels = labels;
    this.what = what;
    this.#registrars = registrars;
    this.#next = first;
    this.selector = {
      ignoresRecommendations: labels !== undefined,
      select: (pool, onResult, options) =>
        options.isBackup === true
          ? this.#selectBackup(pool, onResult, options)
          : this.#select(pool, onResult, options),
      noteConnection: (...connection) => selector.noteConnection?.(...connection),
      rankingOf: (pool) => selector.rankingOf?.(pool),
      prepare: (pool) => selector.prepare(pool),
      reportFailure: (...report) => selector.reportFailure(...report),
      ...(selector.listAll && { listAll: selector.listAll.bind(selector) }),
    };
  }

  readonly connect: ElementConnector = (remote, handler) => {
    const { connect, addressOf } = this.#parts;
    const association = connect(remote, {
      onUp: () => {
        attempt.wasUp = true;
        handler.onUp();
      },
      onConnectRefused: () => handler.onConnectRefused?.(),
      onMessage: (message) => handler.onMessage(message),
      onWritable: () => handler.onWritable(),
      onProgress: (direction) => handler.onProgress?.(direction),
      onEndPending: () => handler.onEndPending?.(),
      onDown: (reason, undelivered) => {
        attempt.endedAtMs = performance.now();
        attempt.association = { denial: association.denial, tlsFailure: association.tlsFailure };
        handler.onDown(reason, undelivered);
      },
    });
    const address = addressOf(remote);
    const earlier = this.#tried.get(address)?.association;
    const earlierCause = earlier?.denial ?? earlier?.tlsFailure;
    const attempt: Attempt = { remote, association, earlierCause, wasUp: false, endedAtMs: Infinity };
    this.#tried.set(address, attempt);
    this.#forgetEndedBefore(performance.now() - attemptLifeMs);
    return association;
  };

  /** An element was found, so the next attempt belongs to a new search. */
  found(): void {
    // A server denies access only after its connection is up.
    const tried = [...this.#tried.values()];
    const open = tried.find(({ wasUp, endedAtMs }) => wasUp && endedAtMs === Infinity);
    this.#lastFound = open ?? tried.at(-1) ?? this.#lastFound;
    this.#tried.clear();
  }

  get obstacle(): Obstacle {
    this.#forgetEndedBefore(performance.now() - attemptLifeMs);
    const denial = this.#denial ?? this.#lastFound?.association.denial;
    if (denial !== undefined) return denied(denial);
    if (this.#isUnknownAtHome) return unknownPoolBecause(this.#withheld);
    const tried = Array.from(this.#tried, ([address, { association, earlierCause }]) => {
      const cause = association.denial ?? association.tlsFailure ?? earlierCause;
      return cause === undefined ? address : `${address} (${cause})`;
    });
    const unreached = [...this.#tried.values()].filter(({ wasUp }) => !wasUp).map(({ remote }) => remote);
    if (tried.length > 0)
      return {
        code: ErrorCode.noElement,
        event: 'no element answers',
        text: `the registrar lists ${tried.join(', ')}${this.#registrars.adviceOnServers(unreached)}`,
      };
    if (this.#failure === 'unknown-pool') return unknownPoolBecause(this.#withheld);
    if (this.#failure === 'no-registrar' && this.#withheld === undefined)
      return noRegistrar(this.#registrars.text);
    const text =
      this.#otherProtocol === undefined
        ? (this.#withheld ?? noLabelsText(this.#labels) ?? noUsableServerText)
        : `its servers speak ${this.#otherProtocol}, which has no sessions: get their addresses with PoolUser.resolve, and connect to them directly`;
    return { code: ErrorCode.noElement, event: 'no element', text };
  }

  #select(...[pool, onResult, options]: Parameters<ElementSelector['select']>): Timer {
    const onSelected = (selection: Selection): void => {
      this.#record(pool, selection);
      onResult(selection);
    };
    const onEmptyPool = (reason: SelectionFailure): void => {
      this.#withheld = this.#registrars.whyWithheld(pool);
      this.#failure = reason;
      this.#isUnknownAtHome = reason === 'unknown-pool';
      options.onEmptyPool?.(reason);
    };
    const { exclude, timeLimitMs = 0 } = options;
    const element = this.#next;
    this.#next = undefined;
    this.#isUnknownAtHome = false;
    if (element === undefined)
      return this.#parts.selector.select(pool, onSelected, { exclude, onEmptyPool, timeLimitMs });
    onSelected({ ok: true, element });
    return nothingToCancel;
  }

  /** No other element can stand in for one that was named. */
  #selectBackup(...[pool, onResult, options]: Parameters<ElementSelector['select']>): Timer {
    if (this.#parts.first === undefined) return this.#parts.selector.select(pool, onResult, options);
    onResult({ ok: false, reason: 'no-element' });
    return nothingToCancel;
  }

  #record(pool: PoolHandle, selection: Selection): void {
    const { onUnknownPool, onDenied } = this.#parts;
    this.#withheld = this.#registrars.whyWithheld(pool);
    this.#failure = selection.ok ? 'no-element' : selection.reason;
    const protocol = selection.ok ? selection.element.userTransport.protocol : 'sctp';
    if (protocol !== 'sctp' && protocol !== 'tcp') this.#otherProtocol = protocol;
    if (this.#failure === 'unknown-pool') {
      this.#forgetEndedBefore(Infinity);
      onUnknownPool?.(unknownPoolBecause(this.#withheld));
    }
    this.#denial = selection.ok ? undefined : this.#registrars.denialOf(pool);
    if (this.#denial !== undefined) onDenied?.(denied(this.#denial));
  }

  #forgetEndedBefore(atMs: number): void {
    for (const [address, { endedAtMs }] of this.#tried) if (endedAtMs < atMs) this.#tried.delete(address);
    if (this.#lastFound !== undefined && this.#lastFound.endedAtMs < atMs) this.#lastFound = undefined;
  }
}
