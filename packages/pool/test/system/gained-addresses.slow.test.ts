import { setTimeout as sleep } from 'node:timers/promises';
import { whyNoNetworks } from '@rserpool/testkit/lan';
import type { Lan, Machine } from '@rserpool/testkit/lan';
import { lacks } from '@rserpool/testkit/needs';
import { addSecondNetwork, secondAddressOf } from '@rserpool/testkit/two-networks';
import { describe, expect, vi } from 'vitest';
import { test } from '../../../testkit/test/lan-test.ts';

const whenever = { timeout: 100_000, interval: 500 };

type Machines = readonly [registrar: Machine, server: Machine, client: Machine];

interface Dump {
  readonly pools: { readonly elements: { readonly userTransport: { readonly addresses: string[] } }[] }[];
}

const machinesOn = (lan: Lan): Machines => [lan.machine(1), lan.machine(2), lan.machine(3)];

/** A registrar, a server and a client that pings, each on its own machine. */
async function startPool([registrarHost, serverHost, clientHost]: Machines, transport = 'sctp-udp') {
  const common = ['--json', '--transport', transport];
  const options = [...common, '--registrar', registrarHost.address];
  await registrarHost.run('registrar', '--asap', '0.0.0.0', '--enrp', '0.0.0.0', ...common).event('ready');
  const server = serverHost.run('serve', 'ping-pong', '--log-level', 'debug', ...options);
  await server.event('ready');
  const ping = clientHost.run('ping', '--interval', '100ms', '--silence', '20s', ...options);
  const answerCount = () => ping.stdout.split('"answer"').length;
  const pool = {
    server,
    /** The server's addresses, or undefined if it is not in its pool. */
    async registered() {
      const { stdout } = await registrarHost.run('dump', '127.0.0.1', ...common).end();
      return (JSON.parse(stdout) as Dump).pools[0]?.elements[0]?.userTransport.addresses.toSorted();
    },
    /** Resolves with everything that was registered until then. */
    async untilRegistered(...addresses: string[]) {
      const seen: unknown[] = [];
      await vi.waitFor(async () => {
        seen.push(await pool.registered());
        expect(seen.at(-1)).toEqual(addresses.toSorted());
      }, whenever);
      return seen;
    },
    async moreAnswers(count: number) {
      const wanted = answerCount() + count;
      await vi.waitFor(() => expect(answerCount()).toBeGreaterThan(wanted), whenever);
    },
    summary() {
      ping.kill('SIGINT');
      return ping.event('summary');
    },
  };
  await pool.moreAnswers(5);
  return pool;
}

const sameAssociation = { lost: 0, resent: 0, failovers: [] };

describe.skipIf(lacks(whyNoNetworks()))('a machine gains an address', () => {
  test('a server whose second address is replaced survives the loss of its first network', async ({
    lan,
  }) => {
    const machines = machinesOn(lan);
    const [, server] = machines;
    addSecondNetwork(lan, machines);
    const pool = await startPool(machines);
    await pool.untilRegistered(server.address, secondAddressOf(server));
    server.ip('addr', 'flush', 'dev', 'eth1', 'scope', 'global');
    await pool.untilRegistered(server.address);
    server.ip('addr', 'add', '10.8.0.22/24', 'dev', 'eth1');
    expect(await pool.untilRegistered(server.address, '10.8.0.22')).not.toContain(undefined);
    server.plug('down');
    await pool.moreAnswers(120);
    expect(await pool.registered()).toContain('10.8.0.22');
    expect(await pool.summary()).toMatchObject({
      ...sameAssociation,
      paths: [{ remoteAddress: server.address }, { remoteAddress: '10.8.0.22', state: 'active' }],
    });
  });

  test('a network that is added later carries open connections, and a bridge is not registered', async ({
    lan,
  }) => {
    const machines = machinesOn(lan);
    const [, server, client] = machines;
    const pool = await startPool(machines);
    server.addDockerBridge(10);
    server.ip('addr', 'add', '10.9.0.99/24', 'dev', 'eth0');
    addSecondNetwork(lan, machines);
    expect(await pool.untilRegistered(server.address, secondAddressOf(server))).not.toContain(undefined);
    await sleep(12_000); // the longest that the client's offer can wait
    server.plug('down');
    await pool.moreAnswers(120);
    expect(await pool.registered()).toEqual([secondAddressOf(server), server.address]);
    expect(await pool.summary()).toMatchObject({
      ...sameAssociation,
      paths: [{}, { localAddress: secondAddressOf(client), remoteAddress: secondAddressOf(server) }],
    });
  });

  test('over TCP, a server registers the address that replaces its own', async ({ lan }) => {
    const machines = machinesOn(lan);
    const pool = await startPool(machines, 'tcp');
    machines[1].changeAddress('10.9.0.22');
    await pool.untilRegistered('10.9.0.22');
    expect(pool.server.stderr).toContain('10.9.0.2 was replaced by 10.9.0.22'); // no heartbeat had to time out
    await pool.moreAnswers(5);
  });
});
