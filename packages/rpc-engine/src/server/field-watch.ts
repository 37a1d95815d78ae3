/** Tells for some fields of an object whether a handler first reads them, or first overwrites them. Until then each is an accessor. */
export class FieldWatch {
  readonly #object: object;
  /** Fields that nobody has touched, and what stands behind each accessor. */
  readonly #untouched = new Map<
    string,
    { readonly get: unknown; readonly own: PropertyDescriptor | undefined }
  >();
  readonly #first = new Map<string, 'read' | 'written'>();

  constructor(object: object) {
    this.#object = object;
  }

  /** @returns undefined if the field is untouched, or was never watched */
  firstUseOf(name: string): 'read' | 'written' | undefined {
    return this.#first.get(name);
  }

  /**
   * Watches a field from now on. One that has been read stays so.
   * @param evenIfAbsent `name in object` then becomes true. Default: an absent field counts as read.
   */
  add(name: string, evenIfAbsent = false): void {
    if (this.#untouched.has(name) || this.#first.get(name) === 'read') return;
    const object = this.#object;
    const own = Object.getOwnPropertyDescriptor(object, name);
    const get = (): unknown => {
      this.remove(name);
      this.#first.set(name, 'read');
      return Reflect.get(object, name);
    };
    const set = (value: unknown): void => {
      this.remove(name);
      this.#first.set(name, 'written');
      Reflect.set(object, name, value); // a newer class may have a setter
    };
    this.#first.delete(name);
    if (own === undefined && !evenIfAbsent) this.#first.set(name, 'read');
    else if (
      Reflect.defineProperty(object, name, { get, set, configurable: true, enumerable: own !== undefined })
    )
      this.#untouched.set(name, { get, own });
    else this.#first.set(name, 'read'); // the object is sealed
  }

  /** Makes it an ordinary field again. */
  remove(name: string): void {
    const field = this.#untouched.get(name);
    if (field === undefined) return;
    this.#untouched.delete(name);
    const now: { readonly get?: unknown } | undefined = Object.getOwnPropertyDescriptor(this.#object, name);
    if (now?.get !== field.get)
      this.#first.set(name, 'written'); // deleted, or defined anew
    else if (field.own === undefined) Reflect.deleteProperty(this.#object, name);
    else Object.defineProperty(this.#object, name, field.own);
  }

  /** What the engine does with the object is no use of a field. */
  unwatched<T>(act: () => T): T {
    const names = [...this.#untouched.keys()];
    for (const name of names) this.remove(name);
    try {
      return act();
    } finally {
      for (const name of names) if (!this.#first.has(name)) this.add(name, true);
    }
  }
}
