// Measures JSON without parsing it. One megabyte of JSON can take 60 MB of heap once it is parsed.

export interface JsonMeasure {
  /** The deepest nesting of arrays and objects. */
  readonly depth: number;
  /** Bytes of brackets, separators and the quotes of keys: at least one for each element. No spelling of the value is shorter. */
  readonly syntaxBytes: number;
  /** Characters in strings and keys, with escape sequences as they are written. */
  readonly stringLength: number;
  /** An estimate of the heap that the parsed value takes. */
  readonly heapBytes: number;
}

/** Measured in V8 without pointer compression. An integer key can give its object an array of 35 slots. */
const heapBytesOf = { container: 56, element: 16, key: 48, integerKey: 256 };

const [quote, comma, colon, backslash] = [0x22, 0x2c, 0x3a, 0x5c];
const [openArray, closeArray, openObject, closeObject] = [0x5b, 0x5d, 0x7b, 0x7d];
const [digitZero, digitNine] = [0x30, 0x39];

/** Takes linear time and constant memory. For invalid JSON, the result covers what a parser builds before it fails. */
export function measureJson(text: string): JsonMeasure {
  let level = 0;
  let depth = 0;
  let syntaxBytes = 0;
  let stringLength = 0;
  let heapBytes = textHeapBytes(text);
  let stringStart = 0;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === quote) {
      stringStart = at + 1;
      at = closingQuote(text, stringStart);
      stringLength += at - stringStart;
    } else if (code === comma) {
      syntaxBytes += ','.length;
      heapBytes += heapBytesOf.element;
    } else if (code === colon) {
      const isInteger = mayStartInteger(text.charCodeAt(stringStart));
      syntaxBytes += isInteger ? '"0":'.length : '"":'.length;
      heapBytes += isInteger ? heapBytesOf.integerKey : heapBytesOf.key;
    } else if (code === openArray || code === openObject) {
      depth = Math.max(depth, ++level);
      syntaxBytes += '[]'.length;
      heapBytes += heapBytesOf.container;
    } else if (code === closeArray || code === closeObject) level--;
  }
  return { depth, syntaxBytes, stringLength, heapBytes };
}

/** One character beyond Latin-1 makes every character of a string take two bytes. */
export function textHeapBytes(text: string): number {
  return /[\u0100-\uffff]/.test(text) ? 2 * text.length : text.length;
}

function mayStartInteger(code: number): boolean {
  return (code >= digitZero && code <= digitNine) || code === backslash;
}

/** @returns the length of the text if the string is not closed */
function closingQuote(text: string, start: number): number {
  for (let at = text.indexOf('"', start); at >= 0; at = text.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (text.charCodeAt(at - backslashes - 1) === backslash) backslashes++;
    if (backslashes % 2 === 0) return at;
  }
  return text.length;
}
