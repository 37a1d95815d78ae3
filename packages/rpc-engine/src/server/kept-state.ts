import type { ServedSession } from '@rserpool/pool-engine';
import { ChangeBudget, decodeUtf8, encodeUtf8 } from '@rserpool/pool-engine/internal';
import type { CallFailure } from '../call-failures.ts';
import { lazyTextOf } from '../lazy-fields.ts';
import {
  OversizedState,
  assignFields,
  changedNames,
  cookieText,
  fieldsOf,
  hasJsonOf,
  hidesMember,
  largeFieldLength,
  lazyNames,
  namesInCookieText,
  readCookieText,
  shapeOf,
  withoutFields,
} from '../state-fields.ts';
import type { Fields, StateShape } from '../state-fields.ts';
import { farTooMany, maxValueBytes } from '../value-writer.ts';
import { FieldMeasures, exactSizeBytesOf } from './field-measures.ts';
import { extraBytesOf, shrunk } from './finished-keys.ts';
import { blockedBy } from './open-calls.ts';
import type { OpenCalls } from './open-calls.ts';
import { isShortening, largestFieldOf, lengthOf, stateTooLarge } from './state-overflow.ts';
import { asDiagnosis } from '../diagnoses.ts';

const noCalls: OpenCalls = {};
/** A new object has to decode what the next call uses, so an old one is given up only after this many calls have encoded it in vain. */
const maxVainCalls = 4;

export type CookieSender = Pick<ServedSession, 'sendCookie' | 'sendChange'>;

/**
 * The state of a session after the last call that is done. Its caller keeps it, and the fields that have changed are all that travels (state
 * splitting).
 */
export class KeptState {
  readonly shape: StateShape;
  /** Fields that the cookies lacked, and that have got their default. */
  readonly drawn: readonly string[];
  /** What the cookies said of the session's history. */
  readonly historyLine: string | undefined;
  /** The length of the old values that streams keep, because other calls have replaced them. */
  replacedLength = 0;
  readonly #defaults: () => object;
  #maxStateBytes: number;
  #openCalls = noCalls;
  #number = 0;
  #fields: Fields = new Map();
  /** Stored fields whose name now belongs to a getter or a method. They stay in the cookie for other versions of the class. */
  readonly #carried = new Map<string, string>();
  /** An object that has this state, and that no call is using. */
  #spare: object | undefined;
  /** Calls in a row that have mostly encoded large fields which they had not changed. */
  #vainCalls = 0;
  /** The last object that was given up for that reason, and its fields then. Only a late change can still happen to it. */
  #retired: readonly [object, Fields] | undefined;
  readonly #measures = new FieldMeasures();
  #sentNumber = 0;
  /** Names of fields that are different from the last whole cookie. */
  readonly #changed = new Set<string>();
  readonly #budget = new ChangeBudget();

  /**
   * @param defaults makes the state of a new session
   * @param cookies what the caller has: a whole state, and what has changed since
   * @param migrate as the service has it
   * @throws Error if `defaults` or `migrate` throws, or makes what cannot be kept
   */
  constructor(
    defaults: () => object,
    cookies: readonly Uint8Array[] = [],
    outside?: StateShape['outside'],
    migrate?: (state: object, stored: object) => void,
    maxStateBytes = maxValueBytes,
  ) {
    this.#maxStateBytes = maxStateBytes;
    const state = defaults();
    const fields = new Map<string, string>();
    this.#defaults = defaults;
    this.shape = shapeOf(state, outside);
    const heads = cookies.map((cookie) => readCookieText(decodeUtf8(cookie), fields));
    const stored = migrate !== undefined && cookies.length > 0 ? {} : undefined;
    this.#sentNumber = this.#number = heads.at(-1)?.number ?? 0;
    this.historyLine = heads[0]?.history;
    const openCalls = heads.at(-1)?.openCalls;
    if (openCalls !== undefined) this.#openCalls = JSON.parse(openCalls) as OpenCalls;
    if (stored !== undefined) assignFields(stored, fields);
    const hiding = [...fields.keys()].filter((name) => hidesMember(state, name));
    for (const name of hiding) this.#carried.set(name, fields.get(name) ?? '');
    this.#fields = hiding.length === 0 ? fields : withoutFields(fields, hiding);
    this.#assign(state);
    this.#spare = state;
    this.drawn = this.shape.names.filter((name) => !fields.has(name));
    if (stored !== undefined) migrate?.(state, stored);
    else if (this.drawn.length === 0) return;
    // Defaults are saved like a change: the next server would draw another random one.
    // They may take a stored state beyond the service's limit, or it could not even be opened to be shortened.
    if (cookies.length > 0) this.#maxStateBytes = maxValueBytes;
    const failure = this.unlocked(() => this.withinSize(() => this.replace(state)));
    this.#maxStateBytes = maxStateBytes;
    if (failure !== undefined) throw asDiagnosis(new RangeError(failure.message));
    this.#spare = undefined; // a default may be an object that all sessions share
  }

  /** Counts the changes of the state. */
  get number(): number {
    return this.#number;
  }

  /** Of the state that the caller has, or that is on its way. */
  get sentNumber(): number {
    return this.#sentNumber;
  }

  get openCalls(): OpenCalls {
    return this.#openCalls;
  }

  /** Counts as a change, so the next answer brings a cookie. */
  setOpenCalls(change: OpenCalls): void {
    const calls = { ...this.#openCalls, ...change };
    this.#openCalls = Object.values(calls).every((member) => member === undefined) ? noCalls : calls;
    this.#number++;
  }

  /** The unfinished call has come to its end, but its changes do not fit. */
  onOverflow(): void {
    const { unfinished } = this.#openCalls;
    if (unfinished !== undefined) this.setOpenCalls({ unfinished: { ...unfinished, overflow: 'blocking' } });
  }

  /** A state without an owner gets this one. @returns false if it has another */
  claim(owner: string | undefined): boolean {
    if (owner === this.#openCalls.owner) return true;
    if (this.#openCalls.owner !== undefined) return false;
    this.setOpenCalls({ owner });
    this.#budget.sentWhole(0); // a holder can drop a change, so the owner goes into a whole cookie
    return true;
  }

  /** Changes go on from the cookies that it was opened with, unless their change has grown too large to travel with each call. */
  joinTo([whole, change]: readonly Uint8Array[]): void {
    if (whole === undefined || 8 * (change?.length ?? 0) > whole.length) return;
    if (4 * lengthOf(this.#fields) < whole.length) return; // most of the whole cookie is out of date
    this.#budget.sentWhole(whole.length);
    if (change !== undefined)
      for (const name of namesInCookieText(decodeUtf8(change))) this.#changed.add(name);
  }

  /** Lets the unfinished call itself, or a newer class, change fields. */
  unlocked<T>(change: () => T): T {
    const calls = this.#openCalls;
    this.#openCalls = noCalls;
    try {
      return change();
    } finally {
      this.#openCalls = calls;
    }
  }

  get fields(): Fields {
    return this.#fields;
  }

  /**
   * An object that nobody else has, so that a call which fails leaves no trace. A field that the last server did not know has its default, and
   * one that only others know stays.
   */
  read(): object {
    const spare = this.#spare;
    this.#spare = undefined;
    if (spare !== undefined) return spare;
    const state = this.#defaults();
    this.#assign(state);
    return state;
  }

  /** Objects with a state that it keeps although no call uses them. */
  get spareObjects(): number {
    return Number(this.#spare !== undefined) + Number(this.#retired !== undefined);
  }

  /** Saves memory. The next call has to decode the state again, and late changes go unreported. */
  dropSpare(): void {
    this.#spare = this.#retired = undefined;
  }

  /** @throws TransportError invalid-argument for what cannot travel */
  fieldsOf(state: object): Map<string, string> {
    return fieldsOf(state, this.shape);
  }

  /**
   * Takes over what a call has made of the state.
   * @returns why it cannot be kept
   * @throws TransportError invalid-argument for what cannot travel
   */
  replace(state: object): CallFailure | undefined {
    const before = this.#fields;
    const failure = this.replaceFields(this.fieldsOf(state));
    if (failure !== undefined) return failure;
    this.#spare = state;
    this.#retireIfVain(state, before);
    return undefined;
  }

  replaceFields(fields: Map<string, string>): CallFailure | undefined {
    const changed = changedNames(this.#fields, fields);
    if (changed.length === 0) return undefined;
    const { unfinished } = this.#openCalls;
    const makesRoom = unfinished?.overflow !== undefined && isShortening(this.#fields, fields);
    if (unfinished !== undefined && !makesRoom) return blockedBy(unfinished);
    const failure = this.#checkSize(fields);
    if (failure !== undefined) return failure;
    for (const name of changed) this.#changed.add(name);
    // Streams still refer to the old texts, so an equal copy would double the memory.
    for (const [name, text] of this.#fields)
      if (text.length >= largeFieldLength && !changed.includes(name)) fields.set(name, text);
    this.#fields = fields;
    this.#spare = undefined;
    this.#number++;
    return undefined;
  }

  /** Runs a commit, which encodes a state. @returns why that cannot be kept, also if the encoder has stopped at its size */
  withinSize(commit: () => CallFailure | undefined): CallFailure | undefined {
    try {
      return commit();
    } catch (thrown) {
      if (!(thrown instanceof OversizedState)) throw thrown;
      const { largestField } = thrown;
      return stateTooLarge(
        { sizeBytes: undefined, maxStateBytes: this.#maxStateBytes, largestField },
        farTooMany,
      );
    }
  }

  /** Whether something has changed the object after its call had ended, such as a timer. */
  get hasLateChanges(): boolean {
    const [spare, retired] = [this.#spare, this.#retired];
    return (
      (spare !== undefined && this.#differs(spare, this.#fields)) ||
      (retired !== undefined && this.#differs(...retired))
    );
  }

  /**
   * Gives it to the caller.
   * @param joins whether the caller wants to put a change and the state before it together
   * @param history the line that a whole cookie keeps of it
   */
  save(session: CookieSender, joins: boolean, history?: string): void {
    this.#sentNumber = this.#number;
    this.fitFinishedKeys();
    if (joins && this.#saveChange(session)) return;
    const whole = this.#cookieOf(undefined, history);
    session.sendCookie(whole);
    this.#changed.clear();
    this.#budget.sentWhole(whole.length);
  }

  /** A state that is above the limit already, because that was lowered, may change as long as it does not grow. */
  #checkSize(fields: Fields): CallFailure | undefined {
    const maxStateBytes = this.#maxStateBytes;
    const all = this.#withCarried(fields);
    const sizeBytes = this.#measures.sizeBytesOf(all, maxStateBytes);
    if (sizeBytes <= maxStateBytes || sizeBytes <= exactSizeBytesOf(this.#withCarried(this.#fields)))
      return undefined;
    return stateTooLarge({ sizeBytes, maxStateBytes, largestField: largestFieldOf(all) });
  }

  /** The cookie has to fit into a message, and the fields go first. */
  fitFinishedKeys(): void {
    const { finished } = this.#openCalls;
    if (finished === undefined) return;
    const roomBytes = maxValueBytes - extraBytesOf(finished);
    const sizeBytes = this.#measures.sizeBytesOf(this.#withCarried(this.#fields), roomBytes);
    if (sizeBytes > roomBytes)
      this.#openCalls = { ...this.#openCalls, finished: shrunk(finished, maxValueBytes - sizeBytes) };
  }

  /** Large fields are decoded only when a handler uses them. */
  #assign(state: object): void {
    assignFields(state, this.#fields, lazyNames(this.#fields));
  }

  /** Anything may hold a reference into a field that was used, so it never becomes lazy again. The next call gets a new object, as after a move. */
  #retireIfVain(state: object, before: Fields): void {
    const vainLength = (names: Iterable<string>): number => {
      let length = 0;
      for (const name of names) {
        const text = this.#fields.get(name) ?? '';
        if (text.length >= largeFieldLength && lazyTextOf(state, name) === undefined)
          length += text === before.get(name) ? text.length : -text.length;
      }
      return length;
    };
    this.#vainCalls = vainLength(this.#fields.keys()) > 0 ? this.#vainCalls + 1 : 0;
    if (this.#vainCalls < maxVainCalls) return;
    this.#vainCalls = 0;
    if (vainLength(lazyNames(this.#fields)) <= 0) return;
    this.#spare = undefined;
    if (this.#retired === undefined || !this.#differs(...this.#retired))
      this.#retired = [state, this.#fields];
  }

  #differs(state: object, fields: Fields): boolean {
    try {
      return !hasJsonOf(state, fields) && changedNames(fields, this.fieldsOf(state)).length > 0;
    } catch {
      return true; // it could be encoded before
    }
  }

  /** @param names undefined for all fields */
  #cookieOf(names: Iterable<string> | undefined, history?: string): Uint8Array {
    const fields = this.#withCarried(this.#fields);
    const openCalls = this.#openCalls === noCalls ? undefined : JSON.stringify(this.#openCalls);
    const head = { number: this.#number, history, openCalls };
    return encodeUtf8(cookieText(head, fields, names ?? fields.keys()));
  }

  #withCarried(fields: Fields): Fields {
    return this.#carried.size === 0 ? fields : new Map([...this.#carried, ...fields]);
  }

  #saveChange(session: CookieSender): boolean {
    if (!this.#budget.isOpen) return false;
    const change = this.#cookieOf(this.#changed);
    if (!this.#budget.spend(change.length)) return false;
    return session.sendChange(change) !== 'too-large';
  }
}
