// A program may export its server, but not the interfaces that its methods use. The server's type has those methods, and
// `declaration: true` fails on a name that another module keeps to itself.

/** T spelt out, if that gives the very same type. @internal */
export type Nameless<T> = false extends CanSpell<T, []> ? T : Spelt<T, []>;

/** Each level is compared by itself, because the compiler takes deeply nested types for the same without looking. */
type CanSpell<T, Depth extends 0[]> = unknown extends T
  ? true
  : IsSame<Spelt<T, Depth>, T> extends true
    ? CanSpellParts<T, [...Depth, 0]>
    : false;
type CanSpellParts<T, Depth extends 0[]> = T extends Date | Uint8Array | ArrayBuffer
  ? true
  : T extends Map<infer K, infer V>
    ? CanSpell<K, Depth> | CanSpell<V, Depth>
    : T extends Promise<infer V> | AsyncIterable<infer V> | Set<infer V>
      ? CanSpell<V, Depth>
      : T extends object
        ? { [K in keyof T]: CanSpell<T[K], Depth> }[keyof T &
            (T extends readonly unknown[] ? number : unknown)]
        : true;
// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- only so does the compiler test for identity
type IsSame<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false;

/** What needs a name becomes another type: an enum, a brand, a method, or a type that contains itself. */
type Spelt<T, Depth extends 0[]> = unknown extends T
  ? T
  : T extends object
    ? Depth['length'] extends 6
      ? never
      : SpeltObject<T, [...Depth, 0]>
    : T extends string
      ? `${T}`
      : T extends number
        ? `${T}` extends `${infer Plain extends number}`
          ? Plain
          : never
        : Exclude<T, symbol>;
type SpeltObject<T, Depth extends 0[]> = T extends Date
  ? Date
  : T extends Uint8Array | ArrayBuffer
    ? T
    : T extends Promise<infer V>
      ? Promise<Spelt<V, Depth>>
      : T extends AsyncGenerator<infer V, infer Result, infer Next>
        ? AsyncGenerator<Spelt<V, Depth>, Result, Next>
        : T extends AsyncIterable<infer V>
          ? AsyncIterable<Spelt<V, Depth>>
          : T extends Map<infer K, infer V>
            ? Map<Spelt<K, Depth>, Spelt<V, Depth>>
            : T extends Set<infer V>
              ? Set<Spelt<V, Depth>>
              : { [K in keyof T]: K extends symbol ? 0 : Spelt<T[K], Depth> };
