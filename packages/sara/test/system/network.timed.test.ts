import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import type { CliProcess } from '@rserpool/testkit/cli-process';
import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';

const reason = whyNoNetworks() ?? missingProgram('nft');

const addresses = { IPv4: '10.9.0.100', IPv6: '[fd09::100]' } as const;
type Version = keyof typeof addresses;
const calls = 4;
/** Time to talk before and after a failure. */
const talkMs = 3_000;

const folder = mkdtempSync(join(tmpdir(), 'rserpool-sara-'));
afterAll(() => rmSync(folder, { recursive: true }));
const keys = join(folder, 'keys.txt');
writeFileSync(keys, `sara:${'42'.repeat(32)}\n`, { mode: 0o600 });

/** Two servers, and two dispatchers that share an address. */
class CallLan {
  readonly #lan = new Lan();
  readonly servers = [this.#lan.machine(11), this.#lan.machine(12)] as const;
  readonly client = this.#lan.machine(7);
  readonly dispatchers = [this.#lan.machine(2), this.#lan.machine(3)] as const;
  readonly #dataPlane: string;
  readonly #version: Version;

  private constructor(dataPlane: string, version: Version) {
    this.#dataPlane = dataPlane;
    this.#version = version;
    // Counts the packets of calls that a process gets.
    for (const machine of this.dispatchers)
      machine.exec(
        'nft',
        'add table inet test; add chain inet test input { type filter hook input priority 0; }; add rule inet test input udp dport 20000-20999 counter',
      );
  }

  static async start(dataPlane: string, version: Version = 'IPv4'): Promise<CallLan> {
    const world = new CallLan(dataPlane, version);
    onTestFinished(() => world.#lan.close());
    const [first] = world.servers;
    const host = world.#hostOf(first);
    await first.run('registrar', '--asap', host, '--enrp', host, '--json').event('ready');
    for (const server of world.servers)
      await server
        .run('sara', 'answer', '--address', `${world.#hostOf(server)}:5060`, '--json', ...world.#registrar)
        .event('ready');
    return world;
  }

  /** @param partner whether there is another one, which gets a copy of the calls */
  startDispatcher(machine: Machine, partner?: Machine, ...more: readonly string[]): CliProcess {
    return machine.run(
      ...['sara', 'dispatcher', '--address', addresses[this.#version], '--interface', 'eth0'],
      ...['--data-plane', this.#dataPlane, '--media-ports', '20000-20999'],
      ...['--json', ...this.#registrar, '--id', machine.address.split('.').at(-1) ?? ''],
      ...(partner === undefined
        ? []
        : ['--listen', machine.address, '--partner', partner.address, '--partner-keys', keys]),
      ...more,
    );
  }

  /** People who talk until they are interrupted. */
  startCalls(): CliProcess {
    return this.client.run(
      'sara',
      'call',
      '--address',
      addresses[this.#version],
      '--calls',
      String(calls),
      '--json',
    );
  }

  async call(): Promise<CliProcess> {
    const people = this.startCalls();
    await people.event('talking');
    await sleep(talkMs);
    return people;
  }

  get #registrar(): readonly string[] {
    return ['--registrar', this.#hostOf(this.servers[0])];
  }

  #hostOf(machine: Machine): string {
    return this.#version === 'IPv4' ? machine.address : `[${machine.ipv6}]`;
  }
}

/** How often each caller had to dial again. */
async function dialledAgain(people: CliProcess): Promise<readonly number[]> {
  people.kill('SIGINT');
  const { records } = (await people.event('result')) as {
    readonly records: readonly { readonly dialledAgain: number; readonly silenceMs: number }[];
  };
  console.log(`longest silence: ${Math.max(...records.map(({ silenceMs }) => silenceMs)).toFixed(0)} ms`);
  return records.map((record) => record.dialledAgain);
}

/** Packets of calls that came to a process on this machine. */
function countOf(machine: Machine): number {
  return Number(/packets (\d+)/.exec(machine.exec('nft', 'list chain inet test input'))?.[1]);
}

/** What a dispatcher has left behind on its machine. */
function remainsOf(machine: Machine): readonly string[] {
  const tables = machine.exec('nft', 'list tables').trim().split('\n');
  return [
    ...tables.filter((table) => table !== 'table inet test'),
    ...machine
      .ip('-oneline', 'address')
      .split('\n')
      .filter((line) => /(?:10\.9\.0\.|fd09::)100/.test(line)),
  ];
}

describe.skipIf(lacks(reason))(
  `two dispatchers on different machines${reason === undefined ? '' : ` (skipped: ${reason})`}`,
  () => {
    test.each([
      ['kernel', 'IPv4', 'dies'],
      ['kernel', 'IPv4', 'hangs'],
      ['kernel', 'IPv6', 'is cut off from the network'],
      ['proxy', 'IPv4', 'dies'],
      ['proxy', 'IPv4', 'hangs'],
      ['proxy', 'IPv4', 'is cut off from the network'],
    ] as const)('%s over %s: calls go on when one %s', async (dataPlane, version, failure) => {
      const lan = await CallLan.start(dataPlane, version);
      const [first, second] = lan.dispatchers;
      const active = lan.startDispatcher(first, second);
      await active.event('active');
      const other = lan.startDispatcher(second, first);
      await other.event('standby-ready');
      const people = await lan.call();

      if (failure === 'dies') active.kill('SIGKILL');
      else if (failure === 'hangs') active.kill('SIGSTOP');
      else first.plug('down');
      await other.event('active');
      await sleep(talkMs);
      if (failure !== 'dies') {
        first.plug('up');
        active.kill('SIGCONT');
        await active.event('standby');
        await sleep(talkMs);
      }
      expect(await dialledAgain(people)).toEqual(Array(calls).fill(0));

      // Each call had hundreds of packets. The kernel lets one of each flow through every five seconds.
      const counts = lan.dispatchers.map(countOf);
      if (dataPlane === 'kernel') expect(Math.max(...counts)).toBeLessThanOrEqual(8 * calls);
      else expect(Math.min(...counts)).toBeGreaterThan(50 * calls);

      active.kill('SIGINT');
      other.kill('SIGINT');
      await expect.poll(() => lan.dispatchers.flatMap(remainsOf), { timeout: 10_000 }).toEqual([]);
    });

    test('the record of a call counts the packets that the kernel has relayed between two addresses', async () => {
      const lan = await CallLan.start('kernel');
      const [machine] = lan.dispatchers;
      const file = join(folder, 'records');
      const inner = ['--inner-address', '10.9.0.101', '--inner-interface', 'eth0'];
      lan.client.exec(
        'nft',
        'table ip test { chain sent { type filter hook output priority 0; udp dport 20000-20999 counter; }; }',
      );
      for (const server of lan.servers) server.ip('route', 'add', 'blackhole', addresses.IPv4);
      await lan.startDispatcher(machine, undefined, ...inner, '--call-records', file).event('active');
      expect(await dialledAgain(await lan.call())).toEqual(Array(calls).fill(0));
      const sent = Number(/packets (\d+)/.exec(lan.client.exec('nft', 'list ruleset'))?.[1]);
      const recorded = (): number =>
        [...readFileSync(file, 'utf8').matchAll(/"client":(\d+)/g)].reduce(
          (sum, [, count]) => sum + Number(count),
          0,
        );
      await expect.poll(recorded, { timeout: 10_000 }).toBe(sent);
      expect(countOf(machine)).toBeLessThan(sent / 4);
    });

    test('a dispatcher that alone has lost the servers hands over, and ends no call', async () => {
      const lan = await CallLan.start('proxy');
      const [first, second] = lan.dispatchers;
      await lan.startDispatcher(first, second).event('active');
      const other = lan.startDispatcher(second, first);
      await other.event('standby-ready');
      const people = lan.startCalls();
      await people.event('talking');
      for (const server of lan.servers)
        server.exec(
          'nft',
          `table ip test { chain input { type filter hook input priority 0; ip saddr ${first.address} udp dport 5060 reject; }; }`,
        );
      expect(await other.event('active')).toMatchObject({
        reason: 'the other dispatcher has handed over',
        calls,
      });
      expect(await dialledAgain(people)).toEqual(Array(calls).fill(0));
    });

    test('without a copy of the calls, all of them end', async () => {
      const lan = await CallLan.start('kernel');
      const [first, second] = lan.dispatchers;
      const active = lan.startDispatcher(first);
      await active.event('active');
      const people = await lan.call();
      active.kill('SIGKILL');
      await lan.startDispatcher(second).event('active');
      await sleep(talkMs);
      expect(Math.min(...(await dialledAgain(people)))).toBeGreaterThan(0);
    });
  },
);
