/** Makes a value when it is first asked for, such as an error that a session's normal end never shows: a stack trace costs more than a message. */
export function lazy<Value extends object>(create: () => Value): () => Value {
  let value: Value | undefined;
  return () => (value ??= create());
}
