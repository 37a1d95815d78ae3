// For a stream, the `next` of a server hook ends when the last item has been sent. A hook that then wants the items was meant to filter
// them, and must not be bypassed in silence.
import { Readable } from 'node:stream';
import { streamEnd } from '../calls/hooks.ts';
import type { HookGuard, ServerHook } from '../calls/hooks.ts';

/** By these a hook takes the items of an iterator, a Node stream or a web stream. */
const streamMethods: ReadonlySet<PropertyKey> = new Set([
  Symbol.asyncIterator,
  ...['next', 'pipe', 'compose', 'map', 'flatMap', 'filter', 'drop', 'take', 'toArray', 'on'],
  ...['pipeThrough', 'pipeTo', 'getReader'],
]);
/** So that code which prints or converts the end gets about what `undefined` gives. */
const conversions = new Map<PropertyKey, () => unknown>([
  [Symbol.toPrimitive, () => undefined],
  [Symbol.for('nodejs.util.inspect.custom'), () => 'undefined'],
  ['toString', () => 'undefined'],
  ['toJSON', () => null],
]);
const ends = new WeakSet<object>();

/** What `next` gives for a stream: an object without data, which notes how it is used. `undefined` would hide a test for a stream. */
class End {
  readonly value: object;
  wasRead = false;
  wasTested = false;
  wasIterated = false;

  constructor(refuse: () => never) {
    const iterate = (): never => {
      this.wasIterated = true;
      return refuse();
    };
    const note = (name: PropertyKey): boolean => {
      this.wasRead ||= name !== 'then'; // which `await` looks for
      this.wasTested ||= streamMethods.has(name);
      return streamMethods.has(name);
    };
    // Only the prototype is a proxy, since `structuredClone` refuses one.
    const prototype = new Proxy(
      {},
      {
        has: (target, name) => note(name) || name in target,
        get: (target, name): unknown =>
          note(name) ? iterate : (conversions.get(name) ?? Reflect.get(target, name)),
        getPrototypeOf: () => Readable.prototype,
      },
    );
    const mark = { enumerable: true, get: () => (this.wasRead = true) }; // a spread reads it
    this.value = Object.create(prototype, { [streamEnd]: mark }) as object;
    ends.add(this.value);
  }

  /** What counts of a hook's result. A copy of the end, or what was computed from it, must not become a further item. */
  resultOf(result: unknown): unknown {
    if (result === undefined || result === this.value) return streamEnd;
    const isPlain =
      typeof result === 'object' && result !== null && Reflect.getPrototypeOf(result) === Object.prototype;
    const entries = isPlain ? Object.entries(result) : undefined;
    // An envelope stays, since a hook of the client may unwrap it.
    if (entries?.some(([, value]) => value === this.value) === true)
      return Object.fromEntries(
        entries.map(([name, value]) => [name, value === this.value ? undefined : value]),
      );
    return this.wasRead || entries?.length === 0 ? streamEnd : result;
  }
}

/** In 0.2, `next` gives undefined for a stream, and nothing is watched. */
export const undefinedEnds: HookGuard = {
  watch: (hook) => (call, next) =>
    hook(call, () => {
      const given = next().then((result) => (result === streamEnd ? undefined : result));
      given.catch(() => undefined); // the hook may have stopped waiting
      return given;
    }),
  check: () => undefined,
};

/** Watches the hooks of one server. */
export class StreamGuard implements HookGuard {
  #isClosed = false;

  /** @throws Error once a hook has taken the end of a stream for the stream */
  check(): void {
    if (this.#isClosed) this.#close();
  }

  /** @returns a hook that gets and returns {@link streamEnd} for a stream */
  watch(hook: ServerHook): ServerHook {
    /** The hook has taken an end for data and failed, as a check of results does that skips `undefined`. */
    let needsUndefined = false;
    return async (call, next) => {
      let end: End | undefined;
      const endOf = (result: unknown): unknown => {
        if (result !== streamEnd) return result;
        end ??= new End(() => this.#close());
        return needsUndefined ? undefined : end.value;
      };
      let result;
      try {
        result = await hook(call, () => {
          const given = next().then(endOf);
          given.catch(() => undefined); // the hook may have stopped waiting
          return given;
        });
      } catch (thrown) {
        if (end?.wasTested === true) this.#close();
        needsUndefined ||= end?.wasRead === true;
        throw thrown;
      }
      // A cache has kept the end of another stream, which says nothing of its items.
      if (end === undefined) return ends.has(result as object) ? next() : result;
      if (end.wasIterated || (end.wasTested && result !== end.value && result !== undefined)) this.#close();
      return end.resultOf(result);
    };
  }

  #close(): never {
    this.#isClosed = true;
    throw new Error(
      "an 'around' hook has used the result of 'next' as a stream, but 'next' resolves after the items have been sent. Filter them with the option 'mapItems'. To avoid sending unfiltered items, this server now rejects all streams.",
    );
  }
}
