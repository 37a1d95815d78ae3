import type { FailoverReason } from '../session/session-handler.ts';
import { callFailures, diverged } from './call-failures.ts';
import type { CallFailure } from './call-failures.ts';
import { sealMethod, streamWindow, uploadWindow } from './call-messages.ts';
import type { Answer, CallMeta, Received } from './call-messages.ts';
import type { CallSession } from './call-session.ts';
import type { CallAttempt } from './caller.ts';
import { ItemChecksum } from './item-checksum.ts';
import type { ServerLink } from './server-link.ts';
import { essenceOf, needsNotes } from './values.ts';
import type { EncodedValue } from './values.ts';

/** What is to be called. */
export interface CallOrder {
  readonly method: string;
  /** Saves the session instead, also if the service has a method 'save'. */
  readonly isSave?: boolean | undefined;
  readonly input?: EncodedValue;
  readonly meta?: CallMeta | undefined;
  /** Calls with the same key, method and input have the same key at their servers. */
  readonly key?: string | undefined;
  /** An earlier try of the same call, whose key this one gets. */
  readonly repeats?: PendingCall | undefined;
  /** On the host's clock. It only informs the server: the application withdraws the call. */
  readonly deadlineMs?: number;
  /** The deadline also holds for a stream. */
  readonly isFirm?: boolean;
  /** The property of the input that comes in parts; empty for the input itself. */
  readonly upload?: string | undefined;
}

/** What became of a call. */
export type CallOutcome =
  | { readonly result: unknown }
  /** The session was saved: {@link CallSession} continues from this cookie. */
  | { readonly saved: Uint8Array }
  /** `done` is undefined if nobody knows. The state of a session has nothing of a call that failed. */
  | { readonly failure: CallFailure; readonly done: boolean | undefined };

/** Callbacks of a call. They may be called inside {@link CallSession.call}. */
export interface CallObserver {
  /** A server is about to get the call. What this changes in the call's `meta` is sent along. */
  onAttempt?(attempt: CallAttempt): void;
  /** The server that had the call is lost. Unless the call ends now, the next one gets it. */
  onLost?(reason: FailoverReason): void;
  /** The next item of a stream. Tell {@link PendingCall.take} when the application is through with it. */
  onItem?(value: unknown): void;
  /** An upload has room for more, see {@link PendingCall.wantsPart}. */
  onPull?(): void;
  /** The last callback. */
  onEnd(outcome: CallOutcome): void;
}

/** Servers in a row that may be lost with the same call; then it is given up. */
const maxLosses = 5;
/** So much of an upload is kept for the next server, counting 64 bytes more for each part. */
const maxKeptUploadBytes = 16 * 1_048_576;

const ownFailures = {
  [callFailures.withdrawn]: 'taken back before it was done',
  [callFailures.gaveUp]: `given up, since ${maxLosses} servers in a row were lost with it`,
  [callFailures.closed]: 'the session was closed',
  [callFailures.uploadLost]: `its server was lost after more than ${maxKeptUploadBytes} bytes of the upload`,
};

/** A call at its client, until it has its answer. */
export class PendingCall {
  readonly id: number;
  readonly session: CallSession;
  readonly observer: CallObserver;
  readonly #order: CallOrder;
  readonly #firstId: number | undefined;
  method: string;
  key: string | undefined;
  /** The server that has it. */
  link: ServerLink | undefined;
  /** Servers that got it, without those that sent it away before it began. */
  attempts: number;
  /** Servers in a row that were lost while it was a suspect. */
  losses = 0;
  /** An item has come from the server that has it. */
  isServed = false;
  isWithdrawn = false;
  isSave = false;
  /** What the last item said. */
  paced: Answer['paced'];
  /** Its share of what its session may have on the way. */
  sentBytes = 0;
  #deadlineMs: number;
  #items: ItemChecksum | undefined;
  /** A server of version 1 compares nothing, so it sends all items again. */
  #itemsAgain: ItemChecksum | undefined;
  #taken = 0;
  #takenTold = 0;
  readonly #upload: Upload | undefined;

  constructor(id: number, session: CallSession, order: CallOrder, observer: CallObserver) {
    const { repeats } = order;
    this.id = id;
    this.session = session;
    this.observer = observer;
    this.#order = order;
    this.#firstId = repeats && (repeats.#firstId ?? repeats.id);
    this.method = order.method;
    this.key = repeats?.key ?? order.key;
    this.attempts = repeats?.attempts ?? 0;
    this.#deadlineMs = order.deadlineMs ?? Infinity;
    this.#items = repeats && repeats.#items;
    this.#taken = repeats === undefined ? 0 : repeats.#taken;
    if (order.isSave === true) this.becomeSave();
    if (order.upload !== undefined)
      this.#upload = { parts: [], sizeBytes: 0, isEnded: false, sent: 0, allowed: 0 };
  }

  /** Whether a server of version 1 would get it wrong. */
  get needsVersion2(): boolean {
    const { input, upload } = this.#order;
    return this.key !== undefined || upload !== undefined || this.method === sealMethod || needsNotes(input);
  }

  /** The application has asked for an item that has not come. */
  get awaitsItem(): boolean {
    return this.#taken >= (this.#items?.count ?? 0);
  }

  get wantsPart(): boolean {
    const upload = this.#upload;
    return (
      upload !== undefined &&
      this.link !== undefined &&
      !this.isWithdrawn &&
      !upload.isEnded &&
      upload.sent === upload.parts.length &&
      upload.sent < upload.allowed
    );
  }

  becomeSave(): void {
    this.isSave = true;
    this.method = sealMethod;
  }

  /** The application reads it as a stream, which may take as long as it likes. */
  expectStream(): void {
    if (this.#order.isFirm !== true) this.#deadlineMs = Infinity;
    this.session.exempt(this);
  }

  /** The application is through with this many items, and asks for the next one. */
  take(taken: number): void {
    this.#taken = taken;
    if (taken - this.#takenTold < (this.paced === undefined ? streamWindow / 2 : 1)) return;
    this.#takenTold = taken;
    this.link?.send({ type: 'take', id: this.id, taken });
  }

  /** Nobody waits for it any more. It ends when it is known whether this was in time: a handler that runs already is told, and decides. */
  withdraw(): void {
    if (this.isWithdrawn) return;
    this.isWithdrawn = true;
    if (this.link === undefined) this.fail(callFailures.withdrawn);
    else this.link.send({ type: 'cancel', id: this.id });
  }

  /** Adds to an upload, or ends it. */
  addPart(part: IteratorResult<EncodedValue, unknown>): void {
    const upload = this.#upload;
    if (upload === undefined || this.isWithdrawn) return;
    if (part.done === true) upload.isEnded = true;
    else {
      upload.parts.push(part.value);
      upload.sizeBytes += 64 + (part.value?.length ?? 0);
    }
    this.#sendParts(upload);
  }

  /** @throws TransportError message-size */
  sendTo(link: ServerLink, session: number | undefined, wantsWhole: boolean, nowMs: number): void {
    const { input, meta, isFirm, upload } = this.#order;
    const hasDeadline = this.#deadlineMs < Number.MAX_SAFE_INTEGER;
    const skipped = link.isOld ? undefined : this.#items;
    this.#itemsAgain = link.isOld ? this.#items && new ItemChecksum() : undefined;
    this.#takenTold = this.#taken;
    const head = {
      type: 'call',
      id: this.id,
      method: this.method,
      attempt: this.attempts + 1,
      received: skipped?.count ?? 0,
      taken: this.#taken,
      meta,
      session,
      checksum: skipped?.text,
      key: this.key,
      repeats: this.#firstId,
      at: hasDeadline ? Math.floor(nowMs) : undefined,
      left: hasDeadline ? Math.max(0, Math.ceil(this.#deadlineMs - nowMs)) : undefined,
      firm: isFirm === true || undefined,
      whole: wantsWhole || undefined,
      upload,
    } as const;
    link.sendCall(this, head, link.isOld ? essenceOf(input) : input);
    this.link = link;
    this.attempts++;
    this.sentBytes = 512 + (input?.length ?? 0);
  }

  /** Why the stream must not end, or go on, here. */
  get divergence(): CallFailure | undefined {
    return this.#itemsAgain && diverged(this.method, this.#items?.count ?? 0);
  }

  onItem({ head, value, encoded }: Received<Answer>): void {
    if (this.isWithdrawn) return;
    const items = (this.#items ??= new ItemChecksum());
    const again = this.#itemsAgain;
    this.isServed = true;
    this.losses = 0;
    this.paced = head.paced;
    (again ?? items).add(encoded);
    if (again === undefined) {
      this.observer.onItem?.(value);
      this.take(this.#taken); // the application may have asked ahead
    } else if (again.count === items.count) {
      if (again.text === items.text) this.#itemsAgain = undefined;
      else {
        this.withdraw();
        this.fail(diverged(this.method, items.count));
      }
    }
  }

  onPull(taken: number): void {
    if (this.#upload === undefined) return;
    this.#upload.allowed = taken + uploadWindow;
    this.pump();
  }

  /** Goes on with an upload, as far as the server and the connection have room. */
  pump(): void {
    if (this.#upload === undefined || this.link === undefined || this.isWithdrawn) return;
    this.#sendParts(this.#upload);
    this.observer.onPull?.();
  }

  /** Its server no longer has it. It fails unless the next one can get it. */
  onLost(reason: FailoverReason, mayHaveBegun: boolean): void {
    if (!mayHaveBegun) this.attempts--;
    this.isServed = false;
    this.observer.onLost?.(reason);
    if (this.isWithdrawn) this.fail(callFailures.withdrawn);
    else if (this.losses === maxLosses) this.fail(callFailures.gaveUp);
    else if (this.#upload === undefined) return;
    else if (this.#upload.sizeBytes > maxKeptUploadBytes) this.fail(callFailures.uploadLost);
    else this.#upload.sent = this.#upload.allowed = 0;
  }

  /** A server that got the call and did not answer may have done what is outside of the state. */
  fail(why: CallFailure | keyof typeof ownFailures): void {
    const failure =
      typeof why === 'string' ? { code: why, message: `${this.#order.method}: ${ownFailures[why]}` } : why;
    const isUnknown = this.attempts > 0 ? undefined : false;
    this.session.end(this, { failure, done: failure.done === 'yes' || isUnknown });
  }

  #sendParts(upload: Upload): void {
    const { parts } = upload;
    for (; upload.sent < Math.min(upload.allowed, parts.length + Number(upload.isEnded)); upload.sent++) {
      if (this.link?.hasRoomFor(this) !== true) return;
      const isEnd = upload.sent === parts.length;
      this.link.send({ type: isEnd ? 'end' : 'part', id: this.id }, parts[upload.sent]);
      if (!isEnd && upload.sizeBytes > maxKeptUploadBytes) parts[upload.sent] = undefined;
    }
  }
}

interface Upload {
  readonly parts: EncodedValue[];
  sizeBytes: number;
  isEnded: boolean;
  /** Parts that the present server has got, and has room for. The end counts as one. */
  sent: number;
  allowed: number;
}
