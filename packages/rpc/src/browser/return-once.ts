type Return = () => Promise<IteratorResult<unknown>>;

/**
 * Makes an iterator's `return` method, which closes it only once. Later calls wait for that and resolve, as those of a generator do.
 *
 * V8's `Array.fromAsync` calls `return()` again whenever it rejects, so a `return` that repeated its error would block the event loop.
 */
export function returnOnce(close: Return): Return {
  let closing: ReturnType<Return> | undefined;
  return () => (closing === undefined ? (closing = close()) : closing.then(done, done));
}

function done(): IteratorResult<unknown> {
  return { done: true, value: undefined };
}
