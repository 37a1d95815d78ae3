import { isPort } from '../address.ts';
import type { SipAddress } from '../address.ts';
import { headerOf, trimmed, unescaped } from '../text-message.ts';
import type { HeaderName, TextMessage } from '../text-message.ts';

/** The values in a header. Commas within quotes and angle brackets separate nothing (RFC 3261 section 7.3.1). */
export function splitValues(text: string): readonly string[] {
  if (!text.includes(',')) return [text];
  return (text.match(/(?:"(?:[^"\\]|\\.)*"?|<[^>]*>?|[^,])+/g) ?? []).map(trimmed);
}

/** The values of all headers of a name, in their order. */
export function valuesOf({ headers }: Pick<TextMessage, 'headers'>, name: HeaderName): readonly string[] {
  const values: string[] = [];
  for (const field of headers)
    if (field[0] === name && field[1] !== '') values.push(...splitValues(field[1]));
  return values;
}

/** Without what is quoted, which may look like anything. */
function unquoted(field: string): string {
  return field.includes('"') ? field.replaceAll(/"(?:[^"\\]|\\.)*"?/g, '') : field;
}

/** Makes a reader of one parameter of a header or URI. It gives '' if that has no value, and undefined if it is missing. */
export function parameterReader(name: string): (field: string) => string | undefined {
  const pattern = new RegExp(`;[ \t]*${name}[ \t]*(?:=[ \t]*([^;, \t\r\n]*)|;|$)`, 'i');
  return (field) => {
    const text = unquoted(field);
    const found = pattern.exec(text.slice(text.indexOf('>') + 1));
    return found === null ? undefined : (found[1] ?? '');
  };
}

const tagIn = parameterReader('tag');
const transportIn = parameterReader('transport');
const expiresIn = parameterReader('expires');

/** The tag of a From or To, which names a side of a dialog; empty if it has none. */
export function tagOf(field: string): string {
  return tagIn(field) ?? '';
}

/** The address in a From, To, Contact or Route. */
export function uriOf(field: string): string {
  const text = unquoted(field);
  const open = text.indexOf('<');
  return open < 0 ? trimmed(text.split(';', 1)[0] ?? '') : text.slice(open + 1, text.indexOf('>', open));
}

/** Longest life of a registration or subscription that nobody refreshes: a week. */
const maxExpiresSeconds = 604_800;

/** How long a registration or subscription lasts. @param field whose parameter goes before the Expires header */
export function expiresMs(message: Pick<TextMessage, 'headers'>, field: string): number | undefined {
  const text = expiresIn(field) ?? headerOf(message, 'Expires');
  return /^\d+$/.test(text) ? 1_000 * Math.min(Number(text), maxExpiresSeconds) : undefined;
}

/** Whether a URI can stand in the first line of a request. */
export function fitsRequestLine(uri: string): boolean {
  return /^[^ \t\r\n]+$/.test(uri);
}

/** RFC 3261 section 19.1. */
export interface SipUri {
  readonly user: string;
  /** In lower case, and without brackets. */
  readonly host: string;
  readonly port: number | undefined;
  readonly transport: 'tcp' | 'tls' | undefined;
  /** Each with its semicolon. */
  readonly parameters: string;
}

/** @returns undefined for other schemes, and for ports that do not exist */
export function parseUri(text: string): SipUri | undefined {
  const parts = /^sip(s?):(?:([^@]*)@)?(?:\[([\da-f:.]+)\]|([\w.-]+))(?::(\d+))?(;[^?]*)?(?:\?|$)/i.exec(
    text,
  );
  if (parts === null) return undefined;
  const port = parts[5] === undefined ? undefined : Number(parts[5]);
  if (port !== undefined && !isPort(port)) return undefined;
  const parameters = parts[6] ?? '';
  return {
    user: parts[2] ?? '',
    host: (parts[3] ?? parts[4] ?? '').toLowerCase(),
    port,
    transport: parts[1] === '' ? transportNamed(transportIn(parameters)) : 'tls',
    parameters,
  };
}

function transportNamed(name = ''): SipUri['transport'] {
  const lower = name.toLowerCase();
  return lower === 'tcp' || lower === 'tls' ? lower : undefined;
}

/** Where a URI leads, with the default port of its transport. */
export function uriAddress({
  host,
  port,
  transport,
}: Pick<SipUri, 'host' | 'port'> & { readonly transport: SipAddress['transport'] }): SipAddress {
  if (transport === undefined) return { host, port: port ?? 5060 };
  return { host, port: port ?? (transport === 'tls' ? 5061 : 5060), transport };
}

/** The user or number of a URI, the same however it is written (RFC 3261 section 19.1.4, RFC 3966 section 4). */
export function userOf(uri: string): string {
  const [written = ''] = (/^tel:/i.test(uri) ? uri.slice(4) : (parseUri(uri)?.user ?? '')).split(/[;:]/, 1);
  const user = unescaped(written);
  return /^\+?[\d().-]+$/.test(user) ? user.replaceAll(/[().-]/g, '') : user.toLowerCase();
}
