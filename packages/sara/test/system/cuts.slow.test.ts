// A sample of the cuts of ../cut-world.ts, with real processes and network namespaces.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CliProcess } from '@rserpool/testkit/cli-process';
import { whyNoNetworks } from '@rserpool/testkit/lan';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import { until } from '@rserpool/testkit/until';
import { describe, expect, test } from 'vitest';
import { address, hasAddress, read, Site, stateOf, words } from './site.ts';

const released = await builtRelease(lastRelease);
const sip = `--address ${address} --interface eth0`;
const planes = {
  proxy: `${sip} --media-timeout 6`,
  kernel: `${sip} --media-timeout 6 --data-plane kernel`,
  direct: `--tcp --address ${address}:7000 --interface eth0`,
};
/** Longer than a takeover and the media timeout, also where the kernel shows packets late. */
const holdMs = 16_000;

async function startTalking(plane: keyof typeof planes, programs?: readonly (string | undefined)[]) {
  const site = await Site.start();
  // As routers do, the neighbours keep their ARP entries for long.
  for (const machine of [site.client, site.server])
    machine.ip(...words('ntable change name arp_cache dev eth0 base_reachable 3600000'));
  await (plane === 'direct' ? site.startTcpServer() : site.startSipServer());
  const [active, standby] = await site.startPair(planes[plane], programs);
  const goesOn = await site.converse(plane === 'direct' ? 'tcp' : 'sip');
  return { site, active, standby, goesOn };
}

/** Cuts the connection between the dispatchers, or everything between their hosts. It replaces an earlier cut. */
function cut({ machines }: Site, what: 'connection' | 'ip' | 'everything' | 'nothing'): void {
  for (const [machine, other] of [machines, [machines[1], machines[0]]] as const) {
    const rules = {
      connection: 'tcp dport 7060 drop; tcp sport 7060 drop;',
      ip: `ip saddr { ${other.address}, ${address} } drop;`,
      everything: `ether saddr ${other.exec('cat', '/sys/class/net/eth0/address').trim()} drop;`,
      nothing: '',
    };
    const chain = `chain cut { type filter hook ingress device eth0 priority -10; ${rules[what]} }`;
    machine.exec('nft', `add table netdev cut; flush table netdev cut; table netdev cut { ${chain}; }`);
  }
}

async function heal(site: Site): Promise<void> {
  cut(site, 'nothing');
  await until(() => site.machines.every((machine) => stateOf(machine).isStandbyReady));
  await until(() => site.machines.filter(hasAddress).length === 1);
}

async function stop(dispatcher: CliProcess, signal: NodeJS.Signals): Promise<void> {
  dispatcher.kill(signal);
  await dispatcher.end();
}

describe.skipIf(lacks(whyNoNetworks(), missingProgram('nft')))('a pair of dispatchers', () => {
  test.each(['proxy', 'kernel', 'direct'] as const)(
    'keeps its call while they lose each other: %s',
    async (plane) => {
      const { site, active, standby, goesOn } = await startTalking(plane);
      cut(site, 'connection');
      for (const each of [active, standby]) await each.line('The pair is split', 'stderr');
      for (const machine of site.machines)
        expect(read(machine, '/metrics').body).toMatch(/partner_connected{address="10.9.0.100:\d+"} 0/);
      await goesOn();
      expect(site.machines.map(hasAddress)).toEqual([true, false]);

      cut(site, 'everything');
      await standby.event('active');
      await sleep(holdMs);
      await goesOn();
      expect(stateOf(site.machines[1]).ended).toEqual({});
      expect(active.stderr + standby.stderr).not.toContain('--inner-address');

      await stop(standby, 'SIGKILL');
      await site.startPartner(1, planes[plane]).event('active');
      await sleep(holdMs / 2);
      await goesOn();
      await heal(site);
      await goesOn();
    },
  );

  test.each(['proxy', 'kernel', 'direct'] as const)(
    'takes over after a kill, although a firewall drops all IP packets between them: %s',
    async (plane) => {
      const { site, active, standby, goesOn } = await startTalking(plane);
      cut(site, 'ip');
      await standby.line('still serves', 'stderr');
      await sleep(holdMs / 2);
      await goesOn();
      expect(site.machines.map(hasAddress)).toEqual([true, false]);
      await stop(active, 'SIGKILL');
      await goesOn();
    },
  );

  test('lets the standby of a split pair end without an error', async () => {
    const { site, standby } = await startTalking('proxy');
    cut(site, 'connection');
    await standby.line('still serves', 'stderr');
    standby.kill('SIGTERM');
    expect(await standby.end()).toMatchObject({ code: 0 });
  });

  test('keeps its call when a firewall resets their connection', async () => {
    const { site, standby, goesOn } = await startTalking('proxy');
    const rules = 'tcp dport 7060 reject with tcp reset; tcp sport 7060 reject with tcp reset;';
    site.machines[0].exec(
      'nft',
      `table inet cut { chain cut { type filter hook input priority 0; ${rules} }; }`,
    );
    await standby.line('the connection is refused', 'stderr');
    await sleep(holdMs / 2);
    await goesOn();
  });

  test.each([
    ['active', [released.command, undefined]],
    ['standby', [undefined, released.command]],
  ])('survives a short cut and a kill with 1.0.0 as the %s one', async (_role, programs) => {
    const { site, active, standby, goesOn } = await startTalking('proxy', programs);
    cut(site, 'connection');
    await standby.line('still serves', 'stderr');
    await heal(site);
    await goesOn();
    await stop(hasAddress(site.machines[0]) ? active : standby, 'SIGKILL');
    await goesOn();
  });

  test('names a wrong key, and has its key replaced as the manual says', async () => {
    const { site, active, standby, goesOn } = await startTalking('proxy');
    const [oldKey, newKey] = [`sara:${'42'.repeat(32)}\n`, `sara2:${'43'.repeat(32)}\n`];
    const running: [CliProcess, CliProcess] = [active, standby];
    const restart = async (index: 0 | 1, keys: string): Promise<CliProcess> => {
      writeFileSync(join(site.folder, 'keys'), keys);
      await stop(running[index], 'SIGTERM');
      return (running[index] = site.startPartner(index, planes.proxy));
    };
    await restart(1, newKey);
    for (const each of running) await each.line('same --partner-keys. The pair is split', 'stderr');
    await sleep(holdMs / 2);
    expect(site.machines.map(hasAddress)).toEqual([true, false]);

    for (const index of [1, 0] as const) await (await restart(index, newKey + oldKey)).event('standby-ready');
    for (const index of [0, 1] as const) await (await restart(index, newKey)).event('standby-ready');
    await goesOn();
  });

  test('counts a lost carrier in both roles, but yields only to a standby that has one', async () => {
    const site = await Site.start();
    const [first, second] = site.machines;
    for (const machine of site.machines) {
      machine.ip(...words('link add outer up type veth peer name cable'));
      machine.ip(...words('link set cable up'));
    }
    const [active, standby] = await site.startPair('--rtsp --address 192.0.2.100 --interface outer');
    // A switch restarts, and the active one notices that first.
    first.ip(...words('link set cable down'));
    await active.line('cannot reach the network', 'stderr');
    second.ip(...words('link set cable down'));
    await standby.line('outer has no carrier', 'stderr');
    await active.event('standby-lost');
    await sleep(2_000);
    expect(stateOf(first).role).toBe('active');
    second.ip(...words('link set cable up'));
    await standby.event('active');
    expect(stateOf(first)).toMatchObject({ role: 'starting', obstacle: 'outer has no carrier' });
  });

  test('serves an address that is parked on a bridge without a carrier', async () => {
    const site = await Site.start();
    for (const machine of site.machines) {
      machine.ip(...words('link add parked up type bridge'));
      machine.ip(...words('link add unused master parked type veth'));
      await until(() => machine.ip('link', 'show', 'parked').includes('NO-CARRIER'));
    }
    const [active, standby] = await site.startPair('--address 192.0.2.100 --interface parked');
    active.kill('SIGKILL');
    await standby.event('active');
  });

  test.each([
    ['relayed RTSP', `--rtsp ${sip}`],
    ['direct SIP', `${sip} --data-plane direct`],
    ['IPv6 and --allow', '--address [fd09::100] --interface eth0 --allow 192.0.2.0/24'],
  ])('waits during a split until the active one hangs: %s', async (_name, options) => {
    const site = await Site.start();
    const [active, standby] = await site.startPair(options);
    cut(site, 'connection');
    await standby.line('still serves', 'stderr');
    expect(stateOf(site.machines[0]).dropped).toEqual({});
    active.kill('SIGSTOP');
    await standby.event('active');
  });

  test("does not make an IPv6 virtual IP its host's source address", async () => {
    const site = await Site.start();
    const [machine] = site.machines;
    await site.startDispatcher(machine, '--address [fd09::100] --interface eth0').event('active');
    expect(machine.ip('route', 'get', 'fd09::101')).toContain(`src ${machine.ipv6} `);
  });
});
