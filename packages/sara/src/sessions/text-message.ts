/** Headers that a dispatcher reads, with their short forms (RFC 3261 section 7.3.3). */
const names = {
  ...{
    Via: 'v',
    'Call-ID': 'i',
    From: 'f',
    To: 't',
    Contact: 'm',
    'Content-Type': 'c',
    'Content-Length': 'l',
  },
  ...{ CSeq: '', 'Max-Forwards': '', Route: '', 'Record-Route': '', 'Retry-After': '', Transport: '' },
};
export type HeaderName = keyof typeof names;

/** Their names by what peers write. */
const nameOf = new Map(
  Object.entries(names).flatMap(([name, short]) =>
    [name, name.toLowerCase(), short].filter((form) => form !== '').map((form) => [form, name] as const),
  ),
);

/** A header field. A {@link HeaderName} is spelled as here, however the peer wrote it, and others are as they came. */
export type HeaderField = readonly [name: string, value: string];

/** A message of SIP or RTSP. Each character stands for a byte, so that what we do not understand leaves as it came. */
export interface TextMessage {
  /** The first line. */
  readonly start: string;
  readonly headers: readonly HeaderField[];
  readonly body: string;
}

/** The first header of this name. */
export function headerOf({ headers }: Pick<TextMessage, 'headers'>, name: HeaderName): string {
  return headers.find(([written]) => written === name)?.[1] ?? '';
}

/** The headers of these names, in their order. */
export function headersOf(
  { headers }: Pick<TextMessage, 'headers'>,
  wanted: readonly HeaderName[],
): readonly HeaderField[] {
  return headers.filter(([written]) => wanted.some((name) => name === written));
}

/** The headers, with another value for the first one of this name, or without it. */
export function withHeader(
  headers: readonly HeaderField[],
  name: HeaderName,
  value: string | undefined,
): readonly HeaderField[] {
  const index = headers.findIndex(([written]) => written === name);
  if (index < 0) return headers;
  return headers.toSpliced(index, 1, ...(value === undefined ? [] : [[name, value] as const]));
}

/** @returns undefined for anything that is not a whole message, such as a keep-alive of empty lines */
export function parseMessage(data: Uint8Array): TextMessage | undefined {
  const text = Buffer.from(data.buffer, data.byteOffset, data.length).toString('latin1');
  const headEnd = text.indexOf('\r\n\r\n');
  if (headEnd <= 0) return undefined;
  const unfolded = text.slice(0, headEnd).replaceAll(/\r\n[ \t]+/g, ' ');
  const [start = '', ...lines] = unfolded.split('\r\n');
  const headers: HeaderField[] = [];
  for (const line of lines) {
    const colon = line.indexOf(':');
    const written = line.slice(0, Math.max(0, colon)).trimEnd();
    const name = nameOf.get(written) ?? nameOf.get(written.toLowerCase()) ?? written;
    if (name === written && !/^[\w\-.!%*+`'~]+$/.test(name)) return undefined;
    headers.push([name, line.slice(colon + 1).trim()]);
  }
  const body = text.slice(headEnd + 4);
  const length = headerOf({ headers }, 'Content-Length');
  // RFC 3261 section 18.3: more than the length is to be ignored, and less is an error.
  const lengthBytes = length === '' ? body.length : /^\d+$/.test(length) ? Number(length) : Infinity;
  return lengthBytes > body.length ? undefined : { start, headers, body: body.slice(0, lengthBytes) };
}

export function writeMessage({ start, headers, body }: TextMessage): Uint8Array {
  const lines = withHeader(headers, 'Content-Length', undefined).map(([name, value]) => `${name}: ${value}`);
  return Buffer.from([start, ...lines, `Content-Length: ${body.length}`, '', body].join('\r\n'), 'latin1');
}
