/** Cuts a stream at line ends into blocks of at most this size. A line that is longer stays whole. */
export async function* lineBlocks(
  stream: AsyncIterable<Uint8Array>,
  blockBytes: number,
): AsyncGenerator<Uint8Array, undefined> {
  let parts: Uint8Array[] = [];
  let [sizeBytes, enoughBytes] = [0, blockBytes];
  for await (const part of stream) {
    parts.push(part);
    sizeBytes += part.length;
    if (sizeBytes < enoughBytes) continue;
    const rest = yield* fullBlocks(Buffer.concat(parts), blockBytes);
    parts = [rest];
    sizeBytes = rest.length;
    // In a long line, look again when there is twice as much, so that the time does not grow with the square.
    enoughBytes = sizeBytes < blockBytes ? blockBytes : 2 * sizeBytes;
  }
  const rest = yield* fullBlocks(Buffer.concat(parts), blockBytes);
  if (rest.length > 0) yield rest;
  return undefined;
}

/** @returns what is left */
function* fullBlocks(data: Buffer, blockBytes: number): Generator<Uint8Array, Buffer> {
  let rest = data;
  while (rest.length >= blockBytes) {
    const end = rest.lastIndexOf('\n', blockBytes - 1) + 1 || rest.indexOf('\n', blockBytes) + 1;
    if (end === 0) break;
    yield rest.subarray(0, end);
    rest = rest.subarray(end);
  }
  return rest;
}

export interface BlockOptions {
  /** Each job gets whole lines of at most this size, or one that is longer. */
  readonly blockBytes: number;
  /** Each job gets this many lines instead. */
  readonly lines?: number | undefined;
  /** Each job gets the first line as well. */
  readonly hasHeader?: boolean | undefined;
}

/** The standard input of each job of `--pipe`, in parts. */
export async function* pipeBlocks(
  stream: AsyncIterable<Uint8Array>,
  { blockBytes, lines, hasHeader = false }: BlockOptions,
): AsyncGenerator<readonly Uint8Array[]> {
  const header: Uint8Array[] = [];
  const body = hasHeader ? afterFirstLine(stream, header) : stream;
  for await (const block of lines === undefined ? lineBlocks(body, blockBytes) : countedLines(body, lines))
    yield [...header, block];
}

const lineFeed = 10;

async function* afterFirstLine(
  stream: AsyncIterable<Uint8Array>,
  line: Uint8Array[],
): AsyncGenerator<Uint8Array> {
  for await (const part of stream) {
    const end = line.at(-1)?.at(-1) === lineFeed ? 0 : part.indexOf(lineFeed) + 1 || part.length;
    if (end > 0) line.push(part.subarray(0, end));
    yield part.subarray(end);
  }
}

async function* countedLines(stream: AsyncIterable<Uint8Array>, lines: number): AsyncGenerator<Uint8Array> {
  const parts: Uint8Array[] = [];
  let count = 0;
  for await (const part of stream) {
    let start = 0;
    for (let end = part.indexOf(lineFeed); end >= 0; end = part.indexOf(lineFeed, end + 1)) {
      if (++count % lines !== 0) continue;
      yield Buffer.concat([...parts.splice(0), part.subarray(start, end + 1)]);
      start = end + 1;
    }
    if (start < part.length) parts.push(part.subarray(start));
  }
  if (parts.length > 0) yield Buffer.concat(parts);
}
