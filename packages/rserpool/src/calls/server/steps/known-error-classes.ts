import type { WarnOfLoss } from './recorded-value.ts';

const maxClasses = 1_000;

/** The error classes that a service's steps have thrown, or its handlers have matched. It finds a shared name even if only replays check it. */
export class KnownErrorClasses {
  readonly #prototypesByName = new Map<string, object>();

  /** A second class of one name only causes a warning, because reloading a module also creates one. */
  add(prototype: object, warn: WarnOfLoss): void {
    const { name } = prototype.constructor;
    const known = this.#prototypesByName.get(name);
    if (name === '' || known === prototype) return;
    if (known !== undefined) warn(sharedNameText(name));
    else if (this.#prototypesByName.size < maxClasses) this.#prototypesByName.set(name, prototype);
  }
}

export function sharedNameText(className: string): string {
  const cause = className === '' ? 'have no name' : `are named '${className}'`;
  return `Two subclasses of CallError ${cause}, so 'instanceof' cannot tell them apart in a replay. Compare 'error.code' instead.`;
}
