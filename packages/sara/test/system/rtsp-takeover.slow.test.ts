// A client that says nothing must learn that its connection to a dispatcher is over, however the pair has changed its roles.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { CliProcess } from '@rserpool/testkit/cli-process';
import { whyNoNetworks } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import { until } from '@rserpool/testkit/until';
import { describe, expect, onTestFinished, test } from 'vitest';
import { address, read, Site, stateOf, words } from './site.ts';

const released = await builtRelease(lastRelease);
const moving = `--rtsp --address ${address} --interface eth0`;
const options = 'OPTIONS * RTSP/1.0\r\nCSeq: 1\r\n\r\n';
const server = `require('net').createServer((s) => s.on('error', () => {}).on('data', () => s.write('RTSP/1.0 200 OK\\r\\nCSeq: 1\\r\\n\\r\\n')))
  .listen(554, () => console.log('ready'))`;
/** It stays after a FIN, as some players do. */
const client = `const [, host, request] = process.argv;
  const s = require('net').connect({ host, port: 554, allowHalfOpen: true }, () => (request ? s.write(request) : console.log('ready')));
  s.on('data', () => console.log('ready')).on('error', ({ code }) => console.log(code));`;
/** Sends an answer and 1000 interleaved frames of 1004 bytes, and closes. */
const burstServer = `const frame = Buffer.concat([Buffer.of(36, 0, 3, 232), Buffer.alloc(1000)]);
  const answer = Buffer.from('RTSP/1.0 200 OK\\r\\nCSeq: 1\\r\\n\\r\\n');
  require('net').createServer((s) => s.on('error', () => {}).once('data', () => s.end(Buffer.concat([answer, ...Array(1000).fill(frame)]))))
    .listen(554, () => console.log('ready'))`;
/** The dispatcher closes while its kernel still holds bytes for this client. */
const slowReader = `const [, host, request] = process.argv;
  let bytes = 0;
  const s = require('net').connect({ host, port: 554 }).end(request);
  s.on('data', ({ length }) => ((bytes += length), s.pause(), setTimeout(() => s.resume(), 20)));
  s.on('end', () => console.log('end after', Math.floor(bytes / 1004), 'frames')).on('error', ({ code }) => console.log(code));`;

async function startSite(): Promise<Site> {
  const site = await Site.start();
  await output(site.server, '-e', server).shows('ready');
  await site.server.run(...words('sara node --service tcp:554'), ...site.common).event('registered');
  return site;
}

function output(machine: Machine, ...args: readonly string[]): { shows(text: string): Promise<void> } {
  let printed = '';
  machine.start(process.execPath, ...args).stdout?.on('data', (data: Buffer) => (printed += data.toString()));
  return { shows: (text) => until(() => expect(printed).toContain(text)) };
}

/** Connects, and then stays silent. @returns waits for the reset */
async function watch(machine: Machine, request = options, host = address): Promise<() => Promise<void>> {
  const viewer = output(machine, '-e', client, host, request);
  await viewer.shows('ready');
  return () => viewer.shows('ECONNRESET');
}

/** Replaces the machine's filter for the packets that arrive. */
function filter(machine: Machine, rules: string): void {
  const chain = `chain test { type filter hook prerouting priority raw; ${rules} }`;
  machine.exec('nft', `add table inet test; flush table inet test; table inet test { ${chain}; }`);
}

/** A pair whose address the test moves, as keepalived would. @param within runs each dispatcher */
async function startExternalPair(
  site: Site,
  host: string,
  within: readonly string[],
): Promise<readonly CliProcess[]> {
  site.machines[0].ip(...words(`address add ${address}/32 dev eth0`));
  const pair: CliProcess[] = [];
  for (const [index, machine] of site.machines.entries()) {
    const partner = `--id ${index + 1} --listen ${machine.address} --partner 10.9.0.${3 - index} --takeover-after 2`;
    const command = words(
      `sara dispatcher --rtsp --address ${host} --admission calls --suspect-after 10 ${partner}`,
    );
    const keys = ['--partner-keys', join(site.folder, 'keys')];
    const dispatcher = new CliProcess([...command, ...keys, ...site.common], {
      within: [...machine.within, ...within],
    });
    onTestFinished(() => dispatcher.kill('SIGKILL'));
    await dispatcher.event(index === 0 ? 'active' : 'standby-ready');
    pair.push(dispatcher);
  }
  return pair;
}

describe.skipIf(lacks(whyNoNetworks(), missingProgram('nft', 'setpriv')))(
  'RTSP connections are reset',
  () => {
    test('after a pulled cable: behind NAT, before their first request, and if the first reset is lost', async () => {
      const site = await startSite();
      const [, standby] = await site.startPair(moving);
      const [router, home, unlucky] = [site.lan.machine(20), site.lan.machine(21), site.lan.machine(22)];
      router.ip(...words('address add 192.168.1.1/24 dev eth0'));
      router.exec('sh', '-c', 'echo 1 > /proc/sys/net/ipv4/ip_forward');
      router.exec(
        'nft',
        'table ip nat { chain out { type nat hook postrouting priority srcnat; ip saddr 192.168.1.2 masquerade random; }; }',
      );
      home.changeAddress('192.168.1.2');
      home.ip(...words('route add default via 192.168.1.1'));
      const resets = [await watch(site.client, ''), await watch(home), await watch(unlucky)];
      filter(unlucky, 'tcp flags & rst == rst counter drop;');
      expect(stateOf(site.machines[1]).servers).toMatchObject([{ talking: 0 }]);

      site.machines[0].plug('down');
      expect(await standby.event('active')).toMatchObject({ calls: 0 });
      await until(() => expect(unlucky.exec('nft', 'list ruleset')).toMatch(/packets [1-9]/));
      filter(unlucky, '');
      for (const isReset of resets) await isReset();
      expect(stateOf(site.machines[1])).toMatchObject({ servers: [{ talking: 0 }], streams: 0 });
      expect(read(site.machines[1], '/records').body.trim()).toBe('[]');
    });

    test('over IPv6', async () => {
      const site = await startSite();
      await site.startPair(`--rtsp --address [fd09::100] --interface eth0`);
      const isReset = await watch(site.client, '', 'fd09::100');
      site.machines[0].plug('down');
      await isReset();
    });

    test('but a killed dispatcher closes them normally, after which a player over UDP may connect again', async () => {
      const site = await startSite();
      const [active, standby] = await site.startPair(moving);
      const program = `${client} s.on('end', () => console.log('normal end'));`;
      const viewer = output(site.client, '-e', program, address, options);
      await viewer.shows('ready');
      standby.kill('SIGSTOP');
      active.kill('SIGKILL');
      await viewer.shows('normal end');
    });

    test('but not when they end normally: a slow reader that has half-closed gets every byte', async () => {
      const site = await Site.start();
      await output(site.server, '-e', burstServer).shows('ready');
      await site.server.run(...words('sara node --service tcp:554'), ...site.common).event('registered');
      await site.startPair(moving);
      site.client.exec('sh', '-c', 'echo 4096 16384 16384 > /proc/sys/net/ipv4/tcp_rmem');
      await output(site.client, '-e', slowReader, address, options).shows('end after 1000 frames');
    });

    test('but not by a dispatcher without a partner that gets SIGTERM', async () => {
      const site = await startSite();
      const dispatcher = site.startDispatcher(site.machines[0], moving);
      await dispatcher.event('active');
      const viewer = output(
        site.client,
        '-e',
        `${client} s.on('end', () => console.log('normal end'));`,
        address,
        options,
      );
      await viewer.shows('ready');
      dispatcher.kill('SIGTERM');
      await viewer.shows('normal end');
      expect((await dispatcher.end()).code).toBe(0);
    });

    test.each([
      ['with a raw socket', address, []],
      ['without CAP_NET_RAW', address, words('setpriv --bounding-set=-net_raw')],
      [
        'without CAP_NET_RAW, and listening at all addresses',
        '0.0.0.0',
        words('setpriv --bounding-set=-net_raw'),
      ],
    ])(
      'if another program moves the address late, and when a split pair heals: %s',
      async (_name, host, within) => {
        const site = await startSite();
        const [first, second] = site.machines;
        const [active, standby] = await startExternalPair(site, host, within);
        const copiedIsReset = await watch(site.client);
        filter(second, 'tcp dport 7060 drop; tcp sport 7060 drop;');
        await active?.event('standby-lost');
        const unknownIsReset = await watch(site.client);

        first.plug('down');
        first.ip(...words(`address delete ${address}/32 dev eth0`));
        await active?.event('standby');
        second.ip(...words(`address add ${address}/32 dev eth0`));
        for (const neighbour of [site.client, site.server]) neighbour.ip(...words('neighbour flush all'));
        await copiedIsReset();
        const laterIsReset = await watch(site.client);

        filter(second, '');
        first.plug('up');
        await unknownIsReset();
        expect(standby?.stderr.includes('behind NAT')).toBe(within.length > 0);
        await watch(site.client); // it still listens
        standby?.kill('SIGTERM');
        await laterIsReset();
      },
    );

    test('in a pair with 1.0.0, only the dispatcher that serves counts and records sessions', async () => {
      const site = await startSite();
      const records = (index: number): string => join(site.folder, `records-${index}`);
      const start = (index: 0 | 1, program?: string): CliProcess =>
        site.startPartner(index, `${moving} --call-records ${records(index)}`, program);
      const reasons = (): string[][] =>
        [0, 1].map((index) => readFileSync(records(index), 'utf8').match(/(?<="reason":")\w+/g) ?? []);
      /** A whole session, which only the dispatcher that serves may record. */
      const visit = async (index: 0 | 1): Promise<void> => {
        const expected = reasons().map((known, at) => (at === index ? [...known, 'closed'] : known));
        site.client.exec(process.execPath, '-e', `${client} s.on('data', () => s.end());`, address, options);
        await until(() => expect(reasons()).toEqual(expected));
      };
      const current = start(0);
      await current.event('active');
      const old = start(1, released.command);
      await current.event('standby-ready');
      await visit(0);
      const firstIsReset = await watch(site.client);
      expect(site.machines.map((machine) => stateOf(machine).servers[0]?.talking)).toEqual([1, 0]);
      current.kill('SIGTERM');
      await firstIsReset();
      expect(await old.event('active')).toMatchObject({ calls: 0 });
      expect((await current.end()).code).toBe(0);

      const restarted = start(0);
      await restarted.event('standby-ready');
      expect(reasons()[1]).toEqual([]);
      await visit(1);
      await watch(site.client);
      expect(site.machines.map((machine) => stateOf(machine).servers[0]?.talking)).toEqual([0, 1]);
      old.kill('SIGTERM');
      expect(await restarted.event('active')).toMatchObject({ calls: 0 });
      expect((await old.end()).code).toBe(0);
      await visit(0);
      expect(old.stderr + restarted.stderr).not.toContain('not understood');
    });
  },
);
