// Each way to address a server or registrar either serves a client, or fails at startup with its cause.
import type { CliProcess } from '@rserpool/testkit/cli-process';
import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { TestKeys } from '../../../operations/test/test-keys.ts';

type IpVersions = 'IPv4' | 'IPv6' | 'both';

/** The host under test is 10.9.0.2 or fd09::2 to all others. It knows the first registrar as registrar.test. */
interface Row {
  readonly host: IpVersions | 'without an IPv4 route' | 'behind NAT';
  /** The records of registrar.test. */
  readonly name: IpVersions;
  readonly isNameLate?: true;
  /** The first registrar's host drops this. */
  readonly drops?: 'ipv4' | 'ipv6';
  /** NAT forwards each mapped port from its number plus 10,000, and no other port. Otherwise NAT is one-to-one. */
  readonly advertises?: 'an address' | 'the same port' | 'a mapped port';
  /** What a server registers, or why it cannot start. */
  readonly server: string | RegExp;
}

const [ipv4, ipv6] = ['10.9.0.2:7000', '[fd09::2]:7000'];
const onlyOverIpv6 = /answered only over IPv6.*'listen' to '\[::\]:0'/;
const rows: readonly Row[] = [
  { host: 'IPv4', name: 'IPv4', server: ipv4 },
  { host: 'IPv4', name: 'both', server: ipv4 },
  { host: 'IPv6', name: 'IPv6', server: ipv6 },
  { host: 'IPv6', name: 'both', server: ipv6 },
  { host: 'both', name: 'IPv6', server: ipv6 },
  { host: 'both', name: 'both', server: ipv4 },
  { host: 'both', name: 'both', drops: 'ipv6', server: ipv4 },
  { host: 'both', name: 'both', drops: 'ipv4', server: onlyOverIpv6 },
  { host: 'without an IPv4 route', name: 'both', server: onlyOverIpv6 },
  { host: 'IPv4', name: 'IPv4', isNameLate: true, server: ipv4 },
  { host: 'IPv6', name: 'both', isNameLate: true, server: ipv6 },
  { host: 'both', name: 'both', isNameLate: true, server: ipv4 },
  { host: 'both', name: 'IPv6', isNameLate: true, server: onlyOverIpv6 },
  { host: 'behind NAT', name: 'IPv4', server: /from 10\.9\.0\.2.*set 'advertise\.users'/ },
  { host: 'behind NAT', name: 'IPv4', advertises: 'an address', server: ipv4 },
  { host: 'behind NAT', name: 'IPv4', advertises: 'the same port', server: ipv4 },
  { host: 'behind NAT', name: 'IPv4', advertises: 'a mapped port', server: '10.9.0.2:17000' },
];

const ports = { users: 7000, asap: 7001, enrp: 7002 };
const mapped = (port: number): number => port + 10_000;

function titleOf({ host, name, isNameLate, drops, advertises }: Row): string {
  const details = [
    isNameLate && 'late',
    drops && `${drops} dropped`,
    advertises && `advertising ${advertises}`,
  ];
  return [`host ${host}`, `name ${name}`, ...details].filter(Boolean).join(', ');
}

function advertising({ advertises }: Row, flag: string, port: number): string[] {
  const endings = { 'an address': '', 'the same port': `:${port}`, 'a mapped port': `:${mapped(port)}` };
  return advertises === undefined ? [] : [flag, `10.9.0.2${endings[advertises]}`];
}

function hostBehind(router: Machine, lan: Lan, { advertises }: Pick<Row, 'advertises'>): Machine {
  const host = lan.machine(9);
  const namespace = host.exec('ip', 'netns', 'identify').trim();
  host.ip('link', 'delete', 'eth0');
  router.ip('link', 'add', 'inside', 'up', 'type', 'veth', 'peer', 'name', 'eth0', 'netns', namespace);
  router.ip('address', 'add', '192.168.0.1/24', 'dev', 'inside');
  router.exec('sh', '-c', 'echo 1 > /proc/sys/net/ipv4/ip_forward');
  host.changeAddress('192.168.0.2');
  host.ip('link', 'set', 'eth0', 'up');
  host.ip('route', 'add', 'default', 'via', '192.168.0.1');
  const forward = (port: number): string =>
    `meta l4proto { tcp, udp } th dport ${mapped(port)} dnat to 192.168.0.2:${port}`;
  const forwards =
    advertises === 'a mapped port' ? Object.values(ports).map(forward) : ['dnat to 192.168.0.2'];
  router.exec(
    'nft',
    `table ip nat {
      chain in { type nat hook prerouting priority -100; ${forwards.map((rule) => `iif eth0 ${rule};`).join(' ')} }
      chain out { type nat hook postrouting priority 100; oif eth0 masquerade; }
    }`,
  );
  return host;
}

function buildNetwork(row: Row) {
  const lan = new Lan();
  onTestFinished(() => lan.close());
  const [first, second, other] = [lan.machine(1), lan.machine(2), lan.machine(3)];
  const host = row.host === 'behind NAT' ? hostBehind(second, lan, row) : second;
  if (row.host === 'IPv4') host.ip('-6', 'address', 'flush', 'dev', 'eth0');
  if (row.host === 'IPv6') host.ip('-4', 'address', 'flush', 'dev', 'eth0');
  if (row.host === 'without an IPv4 route') host.ip('route', 'add', 'unreachable', first.address);
  if (row.drops !== undefined)
    first.exec(
      'nft',
      `table inet filter { chain in { type filter hook input priority 0; meta nfproto ${row.drops} drop; }; }`,
    );
  const records = { IPv4: [first.address], IPv6: [first.ipv6], both: [first.address, first.ipv6] }[row.name];
  const lines = records.map((address) => `${address} registrar.test`);
  host.setHosts(...(row.isNameLate ? [] : lines));
  const publishLateName = async (waiting: CliProcess): Promise<void> => {
    if (!row.isNameLate) return;
    await waiting.line('name is unknown', 'stderr');
    host.setHosts(...lines);
  };
  const atFirst = ['--registrar', row.drops === 'ipv4' ? first.ipv6 : first.address];
  return { first, host, other, atFirst, publishLateName };
}

describe.skipIf(lacks(whyNoNetworks(), missingProgram('nft'))).each(['SCTP', 'TLS'])(
  'over %s',
  (transport) => {
    let keys: TestKeys;
    beforeAll(async () => {
      keys = new TestKeys();
      await keys.update();
    });
    afterAll(() => keys.remove());
    const as = (role: string): string[] => [
      '--json',
      ...(transport === 'TLS' ? keys.as(role) : ['--transport', 'sctp-udp']),
    ];

    async function startFirstRegistrar(machine: Machine): Promise<CliProcess> {
      const registrar = machine.run('registrar', '--asap', '[::]', '--enrp', '[::]', ...as('registrar'));
      await registrar.event('ready');
      return registrar;
    }

    test('a client behind NAT needs no option, and over SCTP keeps its connection at a new address', async () => {
      const lan = new Lan();
      onTestFinished(() => lan.close());
      const server = lan.machine(1);
      const host = hostBehind(lan.machine(2), lan, { advertises: 'a mapped port' }); // no port of the client is forwarded
      const registrar = ['--registrar', server.address];
      await startFirstRegistrar(server);
      await server.run('serve', 'ping-pong', ...registrar, ...as('server')).event('ready');
      const pace = ['--count', '80', '--interval', '50ms', '--silence', '60s'];
      const client = host.run('ping', ...pace, ...registrar, ...as('client'));
      await client.event('answer');
      if (transport === 'SCTP') {
        host.changeAddress('192.168.0.3');
        host.ip('route', 'add', 'default', 'via', '192.168.0.1');
      }
      expect(await client.event('summary')).toMatchObject({ answered: 80, lost: 0, failovers: [] });
    });

    describe.each(rows.map((row) => [titleOf(row), row] as const))('%s', (_title, row) => {
      test('a server', async () => {
        const { first, host, other, atFirst, publishLateName } = buildNetwork(row);
        await startFirstRegistrar(first);
        const server = host.runWith(
          { RSERPOOL_LISTEN_PORT: String(ports.users) },
          ...['serve', 'ping-pong', '--registrar', 'registrar.test', ...as('server')],
          ...advertising(row, '--advertise', ports.users),
        );
        await publishLateName(server);
        if (row.server instanceof RegExp) {
          const { code, stdout, stderr } = await server.end();
          expect(stdout + stderr).toMatch(row.server);
          expect(code).toBe(1);
          return;
        }
        expect(await server.line('"event":"ready"')).toContain(row.server);
        const ping = await other.run('ping', '--count', '1', ...atFirst, ...as('client')).end();
        expect(ping.stdout, ping.stderr).toContain('"event":"answer"');
      });

      test('a registrar', async () => {
        const { first, host, other, atFirst, publishLateName } = buildNetwork(row);
        const firstRegistrar = await startFirstRegistrar(first);
        const registrar = host.run(
          ...['registrar', '--peer', 'registrar.test', ...as('registrar')],
          ...['--asap', `[::]:${ports.asap}`, '--enrp', `[::]:${ports.enrp}`],
          ...advertising(row, '--advertise-asap', ports.asap),
          ...advertising(row, '--advertise-enrp', ports.enrp),
        );
        await publishLateName(registrar);
        await registrar.event('ready');
        const startServer = (...flags: string[]): CliProcess =>
          other.run('serve', 'ping-pong', '--listen', '[::]', ...flags, ...as('server'));
        const oldServer = startServer(...atFirst);
        await oldServer.event('ready');
        const client = other.run(
          'ping',
          '--interval',
          '50ms',
          '--log-level',
          'debug',
          ...atFirst,
          ...as('client'),
        );
        await client.event('answer');
        await client.line('registrars listed', 'stderr');

        // Only the address in that list leads the client to the next server.
        firstRegistrar.kill('SIGKILL');
        const outside = (port: number): string =>
          `${row.host === 'IPv6' ? '[fd09::2]' : '10.9.0.2'}:${row.advertises === 'a mapped port' ? mapped(port) : port}`;
        await startServer('--registrar', outside(ports.asap)).event('ready');
        oldServer.kill('SIGKILL');
        await client.event('failover');
        await until(() => /"event":"failover".*"event":"answer"/s.test(client.stdout));
        const dump = await other.run('dump', outside(ports.enrp), ...as('operator')).end();
        expect(dump.stdout, dump.stderr).toContain('PingPongPool');
      });
    });
  },
);
