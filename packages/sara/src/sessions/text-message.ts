/** Headers that a dispatcher reads, with their short forms (RFC 3261 section 7.3.3). */
const names = {
  Via: 'v',
  'Call-ID': 'i',
  From: 'f',
  To: 't',
  Contact: 'm',
  'Content-Type': 'c',
  'Content-Length': 'l',
  Event: 'o',
  Supported: 'k',
  CSeq: '',
  Expires: '',
  Join: '',
  'Max-Forwards': '',
  'Proxy-Require': '',
  'Record-Route': '',
  Replaces: '',
  'Retry-After': '',
  Route: '',
  'Subscription-State': '',
  'Target-Dialog': '',
  Transport: '',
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
  for (const field of headers) if (field[0] === name) return field[1];
  return '';
}

/** The headers of these names, in their order. */
export function headersOf(
  { headers }: Pick<TextMessage, 'headers'>,
  wanted: readonly HeaderName[],
): readonly HeaderField[] {
  return headers.filter((field) => (wanted as readonly string[]).includes(field[0]));
}

/** The headers, with another value for the first one of this name, or without it. */
export function withHeader(
  headers: readonly HeaderField[],
  name: HeaderName,
  value: string | undefined,
): readonly HeaderField[] {
  const index = headers.findIndex((field) => field[0] === name);
  if (index < 0) return headers;
  return value === undefined ? headers.toSpliced(index, 1) : headers.with(index, [name, value]);
}

/** @returns undefined for anything that is not a whole message, such as a keep-alive of empty lines */
export function parseMessage(data: Uint8Array): TextMessage | undefined {
  const text = Buffer.from(data.buffer, data.byteOffset, data.length).toString('latin1');
  const headEnd = text.indexOf('\r\n\r\n');
  if (headEnd <= 0) return undefined;
  const unfolded = text.slice(0, headEnd).replaceAll(/\r\n[ \t]+/g, ' ');
  const lines = unfolded.split('\r\n');
  const start = lines.shift() ?? '';
  const headers: HeaderField[] = [];
  for (const line of lines) {
    const colon = line.indexOf(':');
    const written = line.slice(0, Math.max(0, colon)).trimEnd();
    const name = nameOf.get(written) ?? nameOf.get(written.toLowerCase());
    if (name === undefined && !/^[\w\-.!%*+`'~]+$/.test(written)) return undefined;
    headers.push([name ?? written, line.slice(colon + 1).trim()]);
  }
  const body = text.slice(headEnd + 4);
  const length = headerOf({ headers }, 'Content-Length');
  // RFC 3261 section 18.3: more than the length is to be ignored, and less is an error.
  const lengthBytes = length === '' ? body.length : /^\d+$/.test(length) ? Number(length) : Infinity;
  return lengthBytes > body.length ? undefined : { start, headers, body: body.slice(0, lengthBytes) };
}

export function writeMessage({ start, headers, body }: TextMessage): Uint8Array {
  let head = start;
  for (const field of headers) if (field[0] !== 'Content-Length') head += `\r\n${field[0]}: ${field[1]}`;
  return Buffer.from(`${head}\r\nContent-Length: ${body.length}\r\n\r\n${body}`, 'latin1');
}

/** A part of a URI with bytes in place of its `%XX`. */
export function unescaped(text: string): string {
  return text.replaceAll(/%([\da-f]{2})/gi, (_escape, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
}
