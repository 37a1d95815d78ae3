/** The same items, but a loop that begins after another one has ended throws. A plain generator would give it nothing. */
export function readOnce<Item>(items: AsyncIterable<Item>, newError: () => Error): AsyncGenerator<Item> {
  let hasEnded = false;
  async function* read(): AsyncGenerator<Item> {
    try {
      yield* items;
    } finally {
      hasEnded = true;
    }
  }
  const generator = read();
  generator[Symbol.asyncIterator] = () => {
    if (hasEnded) throw newError();
    return generator;
  };
  return generator;
}
