import { isIP } from 'node:net';

const longestName = 16;

/** Keeps both ends, since similar names differ at the start (`eu-orders`) or at the end (`orders-7d9f8b6c5d-x2k1p`). */
export function shortName(name: string): string {
  const half = longestName / 2;
  return name.length <= longestName ? name : `${name.slice(0, half)}…${name.slice(1 - half)}`;
}

/** A long name first loses its domain, which the hosts of a pool usually share. */
export function shortHostName(host: string): string {
  const [firstLabel = host] = host.length > longestName && isIP(host) === 0 ? host.split('.') : [];
  return shortName(firstLabel);
}
