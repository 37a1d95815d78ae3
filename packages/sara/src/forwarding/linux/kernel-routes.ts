import { readFileSync } from 'node:fs';
import { outputOf } from '@rserpool/runtime/child-process';
import * as z from 'zod';

const hop = z.object({ gateway: z.string().optional(), dev: z.string().optional() });
const routes = z.array(
  hop.extend({
    dst: z.string(),
    type: z.string().optional(),
    metric: z.number().default(0),
    nexthops: z.array(hop).default([]),
  }),
);

/** Where this machine sends packets. */
export interface KernelRoutes {
  /** Statements of nftables, of which the first that matches a packet sends it. */
  readonly statements: readonly string[];
  /** Indexes of the network interfaces, with their names. */
  readonly devices: ReadonlyMap<number, string>;
  /** Larger packets don't fit through every interface. */
  readonly largestPacketBytes: number;
}

/**
 * Reads the main routing table. Packets that are forwarded where they arrive, before the kernel looks at its own routes, need a copy of it.
 * @param version of IP
 * @throws Error if `ip` (iproute2) is missing
 */
export async function readRoutes(version: number): Promise<KernelRoutes> {
  const prefixOf = (dst: string): number => (dst === 'default' ? 0 : Number(dst.split('/')[1] ?? 128));
  const args = ['-json', `-${version}`, 'route', 'show', 'table', 'main'];
  const table = routes
    .parse(JSON.parse(await outputOf('ip', args)))
    .sort((one, other) => prefixOf(other.dst) - prefixOf(one.dst) || one.metric - other.metric);
  const header = version === 6 ? 'ip6' : 'ip';
  const devices = new Map<number, string>();
  const statements: string[] = [];
  let largestPacketBytes = 0xffff;
  for (const {
    dst,
    type,
    nexthops: [first],
    ...single
  } of table) {
    const { gateway, dev } = first ?? single;
    const condition = dst === 'default' ? '' : `${header} daddr ${dst} `;
    if (type !== undefined || dev === undefined) {
      statements.push(`${condition}drop`); // unreachable, prohibit or blackhole
      continue;
    }
    statements.push(`${condition}fwd ${header} to ${gateway ?? `${header} daddr`} device "${dev}"`);
    const about = (name: string): number => Number(readFileSync(`/sys/class/net/${dev}/${name}`, 'utf8'));
    devices.set(about('ifindex'), dev);
    largestPacketBytes = Math.min(largestPacketBytes, about('mtu'));
  }
  return { statements, devices, largestPacketBytes };
}
