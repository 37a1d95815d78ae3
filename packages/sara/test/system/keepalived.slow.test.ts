import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { whyNoNetworks } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { describe, expect, onTestFinished, test } from 'vitest';
import { address, hasAddress, Site, stateOf, words } from './site.ts';

const page = readFileSync(new URL('../../../../docs/tools/sara.md', import.meta.url), 'utf8');
const [, printed = ''] = /### Move the virtual IP with keepalived.*?```text\n(.*?)```/s.exec(page) ?? [];
/** Only a host that is ready can become the master, and that takes keepalived's default time. */
const withDefaults = printed.replaceAll(/^ *(?:weight|interval|version|advert_int) .*\n/gm, '');
/** Nothing listens there, so the script has to ignore it. */
const unusableProxy = 'http_proxy=http://127.0.0.1:9';
const options = `--address ${address}`;

/** @returns stops it */
function startKeepalived(site: Site, machine: Machine, configuration: string): () => Promise<void> {
  const file = join(site.folder, `keepalived-${machine.address}`);
  writeFileSync(file, configuration.replace('10.9.0.2:', `${machine.address}:`));
  const files = [`--use-file=${file}`, `--pid=${file}.pid`, `--vrrp_pid=${file}.vrrp.pid`];
  const keepalived = machine.start(
    'env',
    unusableProxy,
    'keepalived',
    '--dont-fork',
    '--vrrp',
    '--no-syslog',
    ...files,
  );
  const ended = once(keepalived, 'exit');
  const stop = async (): Promise<void> => {
    keepalived.kill('SIGTERM');
    await ended;
  };
  onTestFinished(stop);
  return stop;
}

/** Waits until one serves with the address, and the other stands by. @returns the one that serves */
async function settled({ machines }: Site): Promise<0 | 1> {
  const isSettled = (machine: Machine): boolean => {
    const { role, isStandbyReady } = stateOf(machine);
    return isStandbyReady && role === (hasAddress(machine) ? 'active' : 'standby');
  };
  await until(() => machines.every(isSettled));
  return hasAddress(machines[0]) ? 0 : 1;
}

/** Longer than keepalived's `garp_master_delay`, after which a new master repeats its announcement once. */
const announcingMs = 7_000;

/** Drops the VRRP packets from and to a machine. It can send them again once the set `healed` has the protocol. */
const cutRules = `table ip cut {
  set healed { type inet_proto; flags dynamic; }
  chain input { type filter hook input priority 0; ip protocol vrrp drop; }
  chain output { type filter hook output priority 0; ip protocol vrrp ip protocol != @healed drop; }
}`;

/** Whether the client sends the virtual IP's packets to this machine. */
function isNeighbour({ client }: Site, machine: Machine): boolean {
  const hardwareAddress = machine.exec('cat', '/sys/class/net/eth0/address').trim();
  return client.ip('neighbour', 'show', address).includes(hardwareAddress);
}

describe.skipIf(lacks(whyNoNetworks(), missingProgram('keepalived', 'curl', 'nft')))('keepalived', () => {
  test.each([
    ['as the manual prints it', printed],
    ['without a weight, and with its default timing', withDefaults],
  ])('%s: a call survives a takeover, a failback and restarts', async (_name, configuration) => {
    const site = await Site.start();
    const start = (index: 0 | 1) => startKeepalived(site, site.machines[index], configuration);
    await site.startSipServer();
    // Without a weight, keepalived gives nobody the address that the first dispatcher needs at its start.
    const stopFirst = configuration === printed ? start(0) : undefined;
    if (stopFirst === undefined) site.machines[0].ip('address', 'add', `${address}/32`, 'dev', 'eth0');
    const [first, second] = await site.startPair(options);
    const dispatchers: [typeof first, typeof second] = [first, second];
    const stops = { 0: stopFirst ?? start(0), 1: start(1) };
    const goesOn = await site.converse('sip');

    for (const signal of ['SIGKILL', 'SIGTERM'] as const) {
      const index = await settled(site);
      dispatchers[index].kill(signal);
      const { stderr } = await dispatchers[index].end();
      expect(stderr).not.toContain('sessions are lost');
      await goesOn();
      dispatchers[index] = site.startPartner(index, options);
    }

    const restarted = await settled(site);
    await stops[restarted]();
    stops[restarted] = start(restarted);
    await goesOn();

    const stopped = await settled(site);
    await stops[stopped]();
    await goesOn();

    const last = stopped === 0 ? 1 : 0;
    await stops[last]();
    await until(() => stateOf(site.machines[last]).obstacle !== undefined);
    start(last); // the dispatcher that has just given up must get another turn
    await goesOn();
    expect(await settled(site)).toBe(last);
  });

  test.each([
    // Without the refresh, only the second master's parting advertisement can make the first announce again.
    ['arrives', printed.replace(/^ *garp_master_refresh .*\n/m, ''), 'add @healed { ip protocol } accept'],
    ['is lost', printed, 'accept'],
  ])(
    'a call survives a cut, after which the second master steps down and its last packet %s',
    async (_name, configuration, healing) => {
      const site = await Site.start();
      // As routers do, the neighbours keep their ARP entries for long, and do not probe them.
      for (const machine of [site.client, site.server])
        machine.ip(
          ...words('ntable change name arp_cache dev eth0 base_reachable 3600000 delay_probe 3600000'),
        );
      await site.startSipServer();
      startKeepalived(site, site.machines[0], configuration);
      await site.startPair(options);
      startKeepalived(site, site.machines[1], configuration);
      const goesOn = await site.converse('sip');
      await sleep(announcingMs);
      const index = await settled(site);
      const [master, backup] = [site.machines[index], site.machines[index === 0 ? 1 : 0]];

      backup.exec('nft', cutRules);
      await until(() => hasAddress(backup) && isNeighbour(site, backup));
      // The first master's advertisement is the first packet to get through.
      backup.exec('nft', `insert rule ip cut input ip protocol vrrp ${healing}`);
      await until(() => !hasAddress(backup));
      backup.exec('nft', 'delete table ip cut');

      await until(() => isNeighbour(site, master));
      await goesOn();
      expect(await settled(site)).toBe(index);
    },
  );
});
