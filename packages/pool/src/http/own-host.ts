import { isIP } from 'node:net';

interface OwnNames {
  /** Beside IP addresses and localhost. */
  readonly names: readonly string[];
  /**
   * Admits names like `registrar1`, which the public DNS does not have. A neighbour on the LAN can still claim one, so a server that lets
   * requests act without a token says no.
   */
  readonly admitsDotless: boolean;
}

/**
 * Protects against DNS rebinding: a web page can point its own host name to our address, and then read our responses. Such a request names
 * that host in its header `Host`.
 */
export function isOwnHost(header: string | undefined, { names, admitsDotless }: OwnNames): boolean {
  if (header === undefined || (admitsDotless && !header.includes('.'))) return true;
  const name = nameIn(header);
  return isIP(name) !== 0 || name === 'localhost' || names.some((own) => nameIn(own) === name);
}

function nameIn(host: string): string {
  return host
    .toLowerCase()
    .replace(/\.?(:\d*)?$/, '')
    .replace(/^\[(.*)\]$/, '$1');
}
