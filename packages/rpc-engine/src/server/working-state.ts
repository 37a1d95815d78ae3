import { callFailures } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import { lazyTextOf } from '../lazy-fields.ts';
import { assignFields, changedNames, lazyNames, linkedNames } from '../state-fields.ts';
import type { Fields } from '../state-fields.ts';
import type { FieldWatch } from './field-watch.ts';
import type { KeptState } from './kept-state.ts';
import { StateSnapshot } from './state-snapshot.ts';

/** Replaced values of fields that are checked for changes at a commit. A handler that holds on to one has mostly taken it early. */
const maxReplacedValues = 64;
const none: readonly string[] = [];

/**
 * The object that one run of a handler works on. What it changes counts only when it commits. While it is a stream, other calls of its session
 * go on, and it is a transaction: it sees what they commit, and fails if both have changed a field.
 */
export class WorkingState {
  readonly object: object;
  readonly #kept: KeptState;
  /** The kept state that the object was last brought up to. */
  #base: Fields;
  #replaced: { readonly name: string; readonly value: unknown; readonly text: unknown }[] | undefined;
  /** Its part of the kept state's `replacedLength`. */
  #replacedLength = 0;
  #conflict: string | undefined;
  #watch: FieldWatch | undefined;
  /** The fields that `changesSoFar` has found changed, each with an empty text. */
  #known: Map<string, string> | undefined;
  /** Of the other fields. It only saves time, so it takes no part of the memory budget, and a full garbage collection frees it. */
  #snapshot: WeakRef<StateSnapshot> | undefined;

  /** @param object was read from the kept state as it is now */
  constructor(kept: KeptState, object: object) {
    this.#kept = kept;
    this.object = object;
    this.#base = kept.fields;
  }

  /** Why a stream cannot go on. */
  get failure(): CallFailure | undefined {
    if (this.#conflict === undefined) return undefined;
    const message = `a stream and another call of its session have both changed this.${this.#conflict}. Wait for the stream to end before changing that field, or use separate fields.`;
    return { code: callFailures.stateConflict, message };
  }

  /** Some fields of the object are accessors of this watch. */
  watchedBy(watch: FieldWatch): void {
    this.#watch = watch;
  }

  /** The fields that it has changed, with an empty text for one that is gone. Undefined while a field holds what cannot travel. */
  changes(): Fields | undefined {
    const fields = this.#fieldsIfData();
    return fields && new Map(changedNames(this.#base, fields).map((name) => [name, fields.get(name) ?? '']));
  }

  /**
   * The same for a stream, which asks at each item. The state is encoded only after a write to a field that was unchanged. A field that
   * has changed once stays in the list, but has its text only the first time.
   */
  changesSoFar(): Fields | undefined {
    const known = (this.#known ??= new Map<string, string>());
    if (this.#unwatched(() => this.#snapshot?.deref()?.isCurrent === true)) return known;
    const exact = this.changes();
    if (exact === undefined) return undefined;
    const changes = new Map([...exact, ...known]);
    for (const name of changes.keys()) known.set(name, '');
    const unchanged = [...this.#base.keys()].filter((name) => !known.has(name));
    this.#snapshot = new WeakRef(this.#unwatched(() => new StateSnapshot(this.object, unchanged)));
    return changes;
  }

  /** Takes over what other calls have committed. @returns the names of those fields */
  refresh(): readonly string[] {
    const { fields } = this.#kept;
    const own = fields === this.#base ? undefined : this.#fieldsIfData();
    if (own === undefined) return none;
    const names = new Set(changedNames(this.#base, fields));
    const linked = [this.#base, fields, own].flatMap(linkedNames);
    if (linked.some((name) => names.has(name))) for (const name of linked) names.add(name);
    this.#conflict ??= changedNames(this.#base, own).find((name) => names.has(name));
    if (this.#conflict !== undefined) return none;
    this.#unwatched(() => this.#assign(fields, names));
    this.#rebase(fields);
    return [...names];
  }

  /**
   * Makes the changes count.
   * @param isLast nobody uses the object afterwards
   * @returns why they cannot
   * @throws TransportError invalid-argument for what cannot travel
   */
  commit(isLast: boolean): CallFailure | undefined {
    return this.#kept.withinSize(() => this.#commit(isLast));
  }

  /** Its run is over. */
  release(): void {
    this.#kept.replacedLength -= this.#replacedLength;
    this.#replacedLength = 0;
  }

  #commit(isLast: boolean): CallFailure | undefined {
    const kept = this.#kept;
    this.refresh();
    this.#conflict ??= this.#replaced?.find(
      ({ name, value, text }) => this.#textOf(name, value) !== text,
    )?.name;
    const failure = this.failure ?? (isLast ? kept.replace(this.object) : kept.replaceFields(this.#fields()));
    if (failure === undefined) this.#rebase(kept.fields);
    return failure;
  }

  #rebase(fields: Fields): void {
    this.#base = fields;
    this.#known = this.#snapshot = undefined;
  }

  #assign(fields: Fields, names: ReadonlySet<string>): void {
    for (const name of names) {
      // Nothing can refer to a field that is still lazy.
      if (lazyTextOf(this.object, name) === undefined) this.#keepReplaced(name);
      if (!fields.has(name)) Reflect.deleteProperty(this.object, name);
    }
    assignFields(this.object, new Map([...fields].filter(([name]) => names.has(name))), lazyNames(fields));
  }

  #keepReplaced(name: string): void {
    const value: unknown = Reflect.get(this.object, name);
    if (typeof value !== 'object' || (this.#replaced ??= []).length >= maxReplacedValues) return;
    const [text, baseText] = [this.#textOf(name, value), this.#base.get(name)];
    this.#replaced.push({ name, value, text: text === baseText ? baseText : text }); // one copy of an equal text is enough
    this.#replacedLength += text?.length ?? 0;
    this.#kept.replacedLength += text?.length ?? 0;
  }

  #unwatched<T>(act: () => T): T {
    return this.#watch === undefined ? act() : this.#watch.unwatched(act);
  }

  #fields(): Map<string, string> {
    return this.#unwatched(() => this.#kept.fieldsOf(this.object));
  }

  /** What cannot travel is only wrong at a commit. */
  #fieldsIfData(): Fields | undefined {
    try {
      return this.#fields();
    } catch {
      return undefined;
    }
  }

  #textOf(name: string, value: unknown): string | undefined {
    return this.#kept.fieldsOf({ [name]: value }).get(name);
  }
}
