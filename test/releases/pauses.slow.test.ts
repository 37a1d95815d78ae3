// Clients pause for so long that they close their connections. Meanwhile a host dies, and a NAT forgets what is left.
// A call that is sent on a dead connection would need a second attempt.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { CliProcess } from '@rserpool/testkit/cli-process';
import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import { afterAll, test } from 'vitest';
import { cleanUp, current, temporaryFolder } from './project.ts';

const trees = { today: current, '1.0.0': await builtRelease(lastRelease) };
type Version = keyof typeof trees;

const program = join(import.meta.dirname, 'pauses/party.mjs');
const obstacle = whyNoNetworks() ?? missingProgram('nft', 'conntrack');

afterAll(cleanUp);

function variablesOf(transport: string): Record<string, string> {
  const common = { RSERPOOL_REGISTRAR: '10.9.0.1', RSERPOOL_KEY: '5e'.repeat(32) };
  if (transport !== 'tls') return { ...common, RSERPOOL_TRANSPORT: transport };
  const keyFile = join(temporaryFolder(), 'keys.psk');
  writeFileSync(keyFile, `tests:${'c3'.repeat(32)}\n`, { mode: 0o600 });
  return { ...common, RSERPOOL_TLS_PSK_FILE: keyFile };
}

/** The router silently drops the packets of a TCP connection that it has forgotten, and gives those of UDP another port. */
function hostBehind(router: Machine, lan: Lan): Machine {
  const host = lan.machine(9);
  const namespace = host.exec('ip', 'netns', 'identify').trim();
  host.ip('link', 'delete', 'eth0');
  router.ip('link', 'add', 'inside', 'up', 'type', 'veth', 'peer', 'name', 'eth0', 'netns', namespace);
  router.ip('address', 'add', '192.168.0.1/24', 'dev', 'inside');
  host.changeAddress('192.168.0.2');
  host.ip('link', 'set', 'eth0', 'up');
  host.ip('route', 'add', 'default', 'via', '192.168.0.1');
  router.exec(
    'nft',
    `table ip nat {
      chain in { type filter hook prerouting priority -150; ct state invalid drop; }
      chain out { type nat hook postrouting priority 100; oif eth0 masquerade random; }
    }`,
  );
  router.exec(
    'sh',
    '-c',
    'cd /proc/sys/net; echo 1 > ipv4/ip_forward; echo 0 > netfilter/nf_conntrack_tcp_loose',
  );
  return host;
}

interface Entry {
  readonly level?: string;
  readonly event: string;
  readonly elementId?: number;
}

function logOf({ stdout }: CliProcess): Entry[] {
  return stdout.split('\n').map((line) => JSON.parse(line) as Entry);
}

async function callAll(client: CliProcess): Promise<unknown> {
  client.input('\n');
  return (await client.event('called'))['results'];
}

test.skipIf(lacks(obstacle)).concurrent.for([
  { transport: 'tcp', registrar: 'today' },
  { transport: 'tls', registrar: '1.0.0' },
  { transport: 'sctp-udp', registrar: 'today' },
  { transport: 'sctp-udp', registrar: '1.0.0' },
] as const)(
  'sessions outlast a pause over $transport, with the registrar of $registrar',
  async ({ transport, registrar }, { expect, onTestFinished }) => {
    const lan = new Lan();
    onTestFinished(() => lan.close());
    const [main, doomed, router] = [lan.machine(1), lan.machine(2), lan.machine(3)];
    const variables = variablesOf(transport);
    const start = (machine: Machine, version: Version, ...args: string[]): CliProcess => {
      const library = join(trees[version].root, 'packages/rserpool/dist/rpc/index.js');
      return machine.runNode([library, ...args], variables, { program });
    };
    const command = { program: trees[registrar].command };
    const home = main.runNode(['registrar', '--asap', main.address, '--json'], variables, command);
    await home.event('ready');
    const living = [start(main, 'today', 'server', 'new'), start(main, '1.0.0', 'server', 'old')];
    const { elementId: doomedId } = await start(doomed, 'today', 'server', 'doomed').event('serving');
    for (const server of living) await server.event('serving');
    const oldClient = start(main, '1.0.0', 'client', '3');
    const client = start(hostBehind(router, lan), 'today', 'client', '3');

    for (const each of [client, oldClient]) await each.event('idle connections retired');
    doomed.plug('down');
    await home.event('removed'); // that takes as long as for any peer that has fallen silent
    for (const server of living) expect(logOf(server).filter(({ level }) => level === 'warn')).toEqual([]);
    router.exec('conntrack', '--flush');

    for (const each of [client, oldClient]) {
      expect(await callAll(each)).toEqual({
        new: { server: 'new', count: 2, attempt: 1 },
        old: { server: 'old', count: 2, attempt: 1 },
        doomed: { server: expect.stringMatching(/new|old/) as string, count: 2, attempt: 1 },
      });
      const failovers = logOf(each).filter(({ event }) => event === 'failover');
      expect(failovers.filter(({ elementId }) => elementId !== doomedId)).toEqual([]);
    }
  },
);
