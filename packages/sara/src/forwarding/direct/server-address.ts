import { once } from 'node:events';
import { isIPv4 } from 'node:net';
import { platform } from 'node:os';
import { startHelper } from '../linux/helper-process.ts';

/**
 * Adds the address to the loopback interface, and keeps this machine from telling neighbours that it has it. It undoes that when its input ends, but leaves what
 * was there before.
 */
const script = `set -e
settings=/proc/sys/net/ipv4/conf/all
ignore=$(cat $settings/arp_ignore)
announce=$(cat $settings/arp_announce)
known=$(ip -oneline address show dev lo to "$0/32")
end() {
  if [ -z "$known" ]; then ip address delete "$0/32" dev lo; fi
  echo $ignore > $settings/arp_ignore
  echo $announce > $settings/arp_announce
}
trap end EXIT
if [ $ignore = 0 ]; then echo 1 > $settings/arp_ignore; fi
echo 2 > $settings/arp_announce
if [ -z "$known" ]; then ip address add "$0/32" dev lo; fi
echo ready
cat > /dev/null`;

/**
 * Gives this machine the address of a dispatcher until this process ends, so that a server here can answer clients in its name.
 * @param host IPv4 address @throws Error that says what is missing
 */
export async function shareAddress(host: string): Promise<void> {
  if (platform() !== 'linux') throw new Error('a server can have the address of a dispatcher on Linux only');
  if (!isIPv4(host)) throw new Error(`a server can have an IPv4 address of a dispatcher only, not ${host}`);
  const helper = startHelper(script, host);
  const complaint = once(helper.stderr, 'data').then(([text]) => String(text).trim());
  const reason = await Promise.race([once(helper.stdout, 'data').then(() => undefined), complaint]);
  if (reason !== undefined) {
    helper.stdin.end();
    throw new Error(
      `cannot give ${host} to this machine, which needs iproute2, and root or CAP_NET_ADMIN: ${reason}`,
    );
  }
  helper.unref();
  for (const output of [helper.stdout, helper.stderr]) output.destroy();
}
