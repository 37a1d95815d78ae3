import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { whyNoNetworks } from '@rserpool/testkit/lan';
import { lacks } from '@rserpool/testkit/needs';
import { expect, test } from 'vitest';

const network = `ip link set lo up && ip link add eth0 type veth peer name eth1 &&
  ip address add 10.9.0.1/24 dev eth0 && ip address add fd00::1/64 dev eth0 nodad &&
  ip link set eth0 up && ip link set eth1 up &&
  until ip -6 route show table local | grep -q 'ff00::/8 dev eth0'; do sleep 0.1; done`;

test.skipIf(lacks(whyNoNetworks()))('announcements work on an Ethernet, over IPv4 and IPv6', () => {
  const tests = ['node_modules/.bin/vitest', 'run', 'packages/transport/test/announce-group.test.ts'];
  const { status, stdout, stderr } = spawnSync(
    'unshare',
    ['--net', 'sh', '-c', `${network} && exec "$@"`, 'sh', ...tests],
    {
      cwd: fileURLToPath(new URL('../../..', import.meta.url)),
      env: { ...process.env, MULTICAST_ADDRESSES: '10.9.0.1,fd00::1' },
      encoding: 'utf8',
      timeout: 100_000,
    },
  );
  expect(status, stdout + stderr).toBe(0);
});
