import { callFailures } from './call-failures.ts';
import type { CallFailure } from './call-failures.ts';
import type { KeptState } from './kept-state.ts';
import { assignFields, changedNames, linkedNames } from './state-fields.ts';
import type { Fields } from './state-fields.ts';

/** Replaced values of fields that are checked for changes at the end. A handler that holds on to one has mostly taken it early. */
const maxReplacedValues = 64;

/**
 * The state as a stream has it. Other calls of its session go on meanwhile, so it works on an object of its own, like a transaction: it sees
 * what they have done, and what it changes counts when it ends. If both have changed a field, the stream fails.
 */
export class StreamState {
  readonly #kept: KeptState;
  readonly #object: object;
  /** The kept state that the object was last brought up to. */
  #base: Fields;
  readonly #replaced: { readonly name: string; readonly value: unknown; readonly text: unknown }[] = [];
  #conflict: string | undefined;
  #hasChanged = false;

  /** @param object was read from the kept state as it is now */
  constructor(kept: KeptState, object: object) {
    this.#kept = kept;
    this.#object = object;
    this.#base = kept.fields;
  }

  /** Whether something is lost if the stream does not end well. */
  get hasChanged(): boolean {
    this.#hasChanged ||= this.#ownFields()?.names.length !== 0;
    return this.#hasChanged;
  }

  /** Why the stream cannot go on. */
  get failure(): CallFailure | undefined {
    if (this.#conflict === undefined) return undefined;
    const message = `a stream and another call of its session have both changed this.${this.#conflict}`;
    return { code: callFailures.stateConflict, message };
  }

  /** Takes over what other calls have changed. */
  refresh(): void {
    const { fields } = this.#kept;
    const own = fields === this.#base ? undefined : this.#ownFields();
    if (own === undefined) return;
    const names = new Set(changedNames(this.#base, fields));
    const linked = [this.#base, fields, own.fields].flatMap(linkedNames);
    if (linked.some((name) => names.has(name))) for (const name of linked) names.add(name);
    this.#conflict ??= own.names.find((name) => names.has(name));
    if (this.#conflict !== undefined) return;
    for (const name of names) {
      const value: unknown = Reflect.get(this.#object, name);
      if (typeof value === 'object' && this.#replaced.length < maxReplacedValues)
        this.#replaced.push({ name, value, text: this.#textOf(name, value) });
      if (!fields.has(name)) Reflect.deleteProperty(this.#object, name);
    }
    assignFields(this.#object, new Map([...fields].filter(([name]) => names.has(name))));
    this.#base = fields;
  }

  /**
   * Makes the changes count.
   * @returns why they cannot
   * @throws TransportError invalid-argument for what cannot travel
   */
  commit(): CallFailure | undefined {
    this.refresh();
    this.#conflict ??= this.#replaced.find(
      ({ name, value, text }) => this.#textOf(name, value) !== text,
    )?.name;
    return this.failure ?? this.#kept.replaceFields(this.#kept.fieldsOf(this.#object));
  }

  /** Undefined while a field holds what cannot travel. That is only wrong at the end. */
  #ownFields(): { readonly fields: Fields; readonly names: readonly string[] } | undefined {
    try {
      const fields = this.#kept.fieldsOf(this.#object);
      return { fields, names: changedNames(this.#base, fields) };
    } catch {
      return undefined;
    }
  }

  #textOf(name: string, value: unknown): string | undefined {
    return this.#kept.fieldsOf({ [name]: value }).get(name);
  }
}
