/** What stands between two records: the end of one, and the beginning of the next. */
interface Boundary {
  readonly text: Buffer;
  readonly endBytes: number;
}

const boundaryOf = ({
  recordStart = '',
  recordEnd = recordStart === '' ? '\n' : '',
}: Partial<BlockOptions>): Boundary => ({
  text: Buffer.from(recordEnd + recordStart),
  endBytes: Buffer.byteLength(recordEnd),
});

/** Cuts a stream at line ends into blocks of at most this size. A line that is longer stays whole. */
export async function* lineBlocks(
  stream: AsyncIterable<Uint8Array>,
  blockBytes: number,
  boundary = boundaryOf({}),
): AsyncGenerator<Uint8Array, undefined> {
  let parts: Uint8Array[] = [];
  let [sizeBytes, enoughBytes] = [0, blockBytes];
  for await (const part of stream) {
    parts.push(part);
    sizeBytes += part.length;
    if (sizeBytes < enoughBytes) continue;
    const rest = yield* fullBlocks(Buffer.concat(parts), blockBytes, boundary);
    parts = [rest];
    sizeBytes = rest.length;
    // In a long line, look again when there is twice as much, so that the time does not grow with the square.
    enoughBytes = sizeBytes < blockBytes ? blockBytes : 2 * sizeBytes;
  }
  const rest = yield* fullBlocks(Buffer.concat(parts), blockBytes, boundary);
  if (rest.length > 0) yield rest;
  return undefined;
}

/** @returns what is left */
function* fullBlocks(
  data: Buffer,
  blockBytes: number,
  { text, endBytes }: Boundary,
): Generator<Uint8Array, Buffer> {
  let rest = data;
  const last = Math.max(0, blockBytes - endBytes);
  const endAt = (at: number): number => (at < 0 ? 0 : at + endBytes);
  while (rest.length >= last + text.length) {
    const end = endAt(rest.lastIndexOf(text, last)) || endAt(rest.indexOf(text, last + 1));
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
  /** With one of these, records take the place of lines. They are cut where the end is followed by the start. */
  readonly recordStart?: string | undefined;
  readonly recordEnd?: string | undefined;
  /** Each job gets the first line as well. */
  readonly hasHeader?: boolean | undefined;
}

/** The standard input of each job of `--pipe`, in parts. */
export async function* pipeBlocks(
  stream: AsyncIterable<Uint8Array>,
  options: BlockOptions,
): AsyncGenerator<readonly Uint8Array[]> {
  const { blockBytes, lines, hasHeader = false } = options;
  const boundary = boundaryOf(options);
  const header: Uint8Array[] = [];
  const body = hasHeader ? afterFirstLine(stream, header) : stream;
  for await (const block of lines === undefined
    ? lineBlocks(body, blockBytes, boundary)
    : countedLines(body, lines, boundary))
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

async function* countedLines(
  stream: AsyncIterable<Uint8Array>,
  lines: number,
  { text, endBytes }: Boundary,
): AsyncGenerator<Uint8Array> {
  const parts: Uint8Array[] = [];
  let count = 0;
  let tail = Buffer.alloc(0); // a boundary may begin in it
  for await (const part of stream) {
    const data = Buffer.concat([tail, part]);
    let [start, searched] = [0, 0];
    for (let at = data.indexOf(text); at >= 0; at = data.indexOf(text, searched)) {
      const end = at + endBytes;
      searched = at + text.length;
      if ((end === 0 && parts.length === 0) || ++count % lines !== 0) continue;
      yield Buffer.concat([...parts.splice(0), data.subarray(start, end)]);
      start = end;
    }
    searched = Math.max(searched, data.length - text.length + 1);
    if (start < searched) parts.push(data.subarray(start, searched));
    tail = data.subarray(searched);
  }
  if (parts.length + tail.length > 0) yield Buffer.concat([...parts, tail]);
}
