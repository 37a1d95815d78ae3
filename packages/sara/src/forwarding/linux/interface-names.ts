import { existsSync } from 'node:fs';
import { platform } from 'node:os';
import { runProcessSync } from '@rserpool/runtime/child-process';
import * as z from 'zod';

const links = z.tuple([z.object({ ifname: z.string() })]);
const lookupLimitMs = 10_000;

/**
 * The main name of an interface that may be given by an alternative one, such as systemd's enp0s3 for ens3. `ip` accepts both, but
 * /sys/class/net, /proc/net/arp, nftables and Node know only the main one. It can block, so call it only at startup.
 * @returns the given name if it cannot be looked up. Whatever uses it then reports the missing interface
 */
export function mainNameOf(name: string): string {
  if (platform() !== 'linux' || existsSync(`/sys/class/net/${name}`)) return name;
  try {
    const { stdout } = runProcessSync('ip', ['-json', 'link', 'show', 'dev', name], {
      timeoutMs: lookupLimitMs,
    });
    return links.parse(JSON.parse(stdout))[0].ifname;
  } catch {
    return name;
  }
}
