import { isIP } from 'node:net';
import { portWithoutBrackets } from './address.ts';

/** A host (name or IP address) and a port. */
export interface HostAndPort {
  readonly host: string;
  readonly port: number;
}

/**
 * Reads `host:port`, `host`, `:port`, `[2001:db8::1]:port` or an IPv6 address alone.
 * @param defaults for a missing host or port
 * @throws Error with what was expected and what was given
 */
export function parseHostAndPort(text: string, defaults: HostAndPort): HostAndPort {
  const withBrackets = portWithoutBrackets(text);
  if (withBrackets !== undefined)
    throw new Error(`expected brackets around an IPv6 address: ${withBrackets}, got '${text}'`);
  if (isIP(text) === 6) return { host: text, port: defaults.port };
  const match = /^(?:\[([\da-f:.]+)\]|([^\s:[\]]*))(?::(\d{1,5}))?$/i.exec(text);
  const host = match?.[1] ?? match?.[2];
  const port = match?.[3] === undefined ? defaults.port : Number(match[3]);
  if (text === '' || host === undefined || port > 0xffff)
    throw new Error(`expected host:port, got '${text}'`);
  return { host: host === '' ? defaults.host : host, port };
}

/** `host:port`, with brackets around an IPv6 address. */
export function hostAndPortText({ host, port }: HostAndPort): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}
