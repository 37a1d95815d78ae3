/**
 * A value that all copies of this package in a process share. A development server may load a new copy at each edit, and nothing tells the
 * old one to give up its sockets and listeners.
 * @param name another form of the value needs another name
 */
export function processWide<Value>(name: string, make: () => Value): Value {
  return ((globalThis as Record<symbol, Value | undefined>)[Symbol.for(`@rserpool/sctp.${name}`)] ??= make());
}
