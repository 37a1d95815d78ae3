const [lineFeed, carriageReturn] = [10, 13];
const partBytes = 65_536;

/** Cuts a file into parts of whole lines, since a day's log can be longer than a string. */
export function* partsOf(bytes: Buffer): Generator<Buffer> {
  for (let start = 0; start < bytes.length;) {
    let last = start + partBytes;
    while (last < bytes.length && !endsLine(bytes, last)) last++;
    yield bytes.subarray(start, last + 1);
    start = last + 1;
  }
}

const endsLine = (bytes: Buffer, at: number): boolean =>
  bytes[at] === lineFeed || (bytes[at] === carriageReturn && bytes[at + 1] !== lineFeed);
