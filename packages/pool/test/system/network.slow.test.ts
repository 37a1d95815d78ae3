import { lacks } from '@rserpool/testkit/needs';
import { describe, expect, vi } from 'vitest';
import type { CliProcess } from '@rserpool/testkit/cli-process';
import { whyNoNetworks } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';
import { test } from '../../../testkit/test/lan-test.ts';

const reason = whyNoNetworks();

/** Processes start slowly on a busy machine, and it takes up to 11 s to notice that a peer has gone. */
const limitMs = 150_000;
/** Each look starts a process. */
const whenever = { timeout: 60_000, interval: 1_500 };

async function startRegistrar(at: Machine, ...options: readonly string[]): Promise<CliProcess> {
  const registrar = at.run('registrar', '--asap', at.address, '--enrp', at.address, '--json', ...options);
  await registrar.event('ready');
  return registrar;
}

async function startElement(at: Machine, ...options: readonly string[]): Promise<CliProcess> {
  const element = at.run('serve', 'ping-pong', '--json', ...options);
  await element.event('ready');
  return element;
}

/** Pings the pool, three times by default. @returns the summary */
async function ping(from: Machine, ...options: readonly string[]): Promise<unknown> {
  const { stdout, stderr } = await from
    .run('ping', '--count', '3', '--interval', '50ms', '--json', ...options)
    .end();
  const summary = stdout.split('\n').findLast((line) => line.includes('"event":"summary"'));
  return summary === undefined ? `${stdout}\n${stderr}` : JSON.parse(summary);
}

interface Dump {
  readonly pools: readonly {
    readonly elements: readonly { readonly userTransport: { readonly addresses: readonly string[] } }[];
  }[];
  readonly peers: readonly unknown[];
}

/** Dumps the state of a registrar, by default the one on the same machine. */
async function dump(at: Machine, registrar = at.address): Promise<Dump> {
  const { stdout, stderr } = await at.run('dump', registrar, '--json').end();
  if (stdout === '') throw new Error(stderr);
  return JSON.parse(stdout) as Dump;
}

async function elementAddresses(at: Machine, registrar?: string): Promise<readonly (readonly string[])[]> {
  const { pools } = await dump(at, registrar);
  return pools.flatMap(({ elements }) => elements.map(({ userTransport }) => userTransport.addresses));
}

describe
  .skipIf(lacks(reason))
  .concurrent(`machines on a network${reason === undefined ? '' : ` (skipped: ${reason})`}`, () => {
    test(
      'a client whose first interface does not lead to the registrar',
      { timeout: limitMs },
      async ({ lan }) => {
        const [server, client] = [lan.machine(1), lan.machine(2, 50)];
        client.addDockerBridge(10);
        await startRegistrar(server);
        await startElement(server, '--registrar', server.address);
        expect(await ping(client, '--registrar', server.address)).toMatchObject({ answered: 3, lost: 0 });
      },
    );

    test(
      'two machines with Docker: registrars are peers, and each has an element at the same port',
      { timeout: limitMs },
      async ({ lan }) => {
        const [one, two] = [lan.machine(1, 10), lan.machine(2, 10)];
        for (const machine of [one, two]) machine.addDockerBridge(50);
        const anywhere = ['--asap', 'sctp://0.0.0.0', '--enrp', 'sctp://0.0.0.0'];
        const registrars = [
          one.run('registrar', ...anywhere, '--peer', two.address, '--json'),
          two.run('registrar', ...anywhere, '--peer', one.address, '--json'),
        ];
        await Promise.all(registrars.map((registrar) => registrar.event('ready')));
        for (const machine of [one, two])
          await startElement(machine, '--registrar', two.address, '--listen', 'sctp://0.0.0.0:7000');
        await vi.waitFor(
          async () => expect(await elementAddresses(one, `sctp://${one.address}`)).toHaveLength(2),
          whenever,
        );
        const pings = await ping(one, '--registrar', one.address, '--count', '60', '--interval', '100ms');
        expect(pings).toMatchObject({ answered: 60, lost: 0, failovers: [] });
        expect(registrars.map(({ stderr }) => stderr).join('\n')).not.toMatch(/"reason":"(lost|aborted)"/);
      },
    );

    test(
      'a client and an element whose addresses change while they run',
      { timeout: limitMs },
      async ({ lan }) => {
        const [registrar, server, client] = [lan.machine(1), lan.machine(2), lan.machine(3)];
        await startRegistrar(registrar);
        await startElement(server, '--registrar', registrar.address);
        const pings = client.run('ping', '--registrar', registrar.address, '--interval', '100ms', '--json');
        await pings.event('answer');
        client.changeAddress('10.9.0.33');
        const answers = (): number => pings.stdout.split('"answer"').length;
        const before = answers();
        await vi.waitFor(() => expect(answers()).toBeGreaterThan(before + 20), whenever);
        server.changeAddress('10.9.0.22');
        await vi.waitFor(
          async () => expect(await elementAddresses(registrar)).toEqual([['10.9.0.22']]),
          whenever,
        );
        expect(await ping(client, '--registrar', registrar.address)).toMatchObject({ answered: 3, lost: 0 });
      },
    );

    test(
      'registrar, element and client on one machine whose cable is pulled',
      { timeout: limitMs },
      async ({ lan }) => {
        const machine = lan.machine(1);
        await startRegistrar(machine);
        await startElement(machine, '--registrar', machine.address);
        machine.plug('down');
        expect(await ping(machine, '--registrar', machine.address)).toMatchObject({ answered: 3, lost: 0 });
      },
    );

    test(
      'a registrar that moves to another machine together with its name',
      { timeout: limitMs },
      async ({ lan }) => {
        const [before, after, server] = [lan.machine(1), lan.machine(2), lan.machine(3)];
        server.setHosts(`${before.address} registrar.test`);
        const registrar = await startRegistrar(before);
        await startElement(server, '--registrar', 'not-yet.invalid', '--registrar', 'registrar.test');
        registrar.kill('SIGKILL');
        server.setHosts(`${after.address} registrar.test`);
        await startRegistrar(after);
        await vi.waitFor(
          async () => expect(await elementAddresses(after)).toEqual([[server.address]]),
          whenever,
        );
      },
    );

    test('a name with two addresses, where only the second works', { timeout: limitMs }, async ({ lan }) => {
      const machine = lan.machine(1);
      machine.setHosts('::1 registrar.test', '127.0.0.1 registrar.test');
      await machine.run('registrar', '--json').event('ready');
      await startElement(machine, '--registrar', 'registrar.test');
      expect(await ping(machine, '--registrar', 'registrar.test')).toMatchObject({ answered: 3, lost: 0 });
    });

    test(
      'two registrars with the same identifier: the second reports it and exits',
      { timeout: limitMs },
      async ({ lan }) => {
        const [one, two] = [lan.machine(1), lan.machine(2)];
        await startRegistrar(one, '--id', '7');
        const second = two.run(
          'registrar',
          '--id',
          '7',
          '--asap',
          two.address,
          '--enrp',
          two.address,
          '--peer',
          one.address,
        );
        const { code, stderr } = await second.end();
        expect(code).not.toBe(0);
        expect(stderr).toContain(one.address);
      },
    );

    test(
      'messages of 30 kB through a tunnel that drops packets of more than 1,280 bytes',
      { timeout: limitMs },
      async ({ lan }) => {
        const [server, client] = [lan.machine(1), lan.machine(2)];
        client.limitPackets(1_280);
        await startRegistrar(server);
        await startElement(server, '--registrar', server.address, '--listen', `${server.address}:0`);
        const pings = await ping(client, '--registrar', server.address, '--size', '30000');
        expect(pings).toMatchObject({ answered: 3, lost: 0, failovers: [] });
      },
    );

    test.for(['tcp', 'sctp'])(
      'an element at 0.0.0.0 over %s is found at its machine',
      { timeout: limitMs },
      async (scheme, { lan }) => {
        const [registrar, server] = [lan.machine(1), lan.machine(2)];
        const address = `${scheme}://${registrar.address}`;
        await registrar
          .run('registrar', '--asap', `${scheme}://0.0.0.0`, '--enrp', `${scheme}://0.0.0.0`, '--json')
          .event('ready');
        await startElement(server, '--registrar', address, '--listen', `${scheme}://0.0.0.0:0`);
        expect(await ping(registrar, '--registrar', address)).toMatchObject({ answered: 3, lost: 0 });
      },
    );
  });
