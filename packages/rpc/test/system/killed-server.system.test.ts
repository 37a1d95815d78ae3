import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';
import { lacks } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { useSctp } from '../../../../test/support/use-sctp.ts';

beforeEach(useSctp);

/** With this timing, silence shows nothing within the test. */
const start = `import { connect, serve, silent } from '${new URL('../../dist/index.js', import.meta.url).href}';
  const options = { registrars: ['10.9.0.1'], log: silent, timing: { heartbeatTimeoutMs: 2_000_000 } };`;
const server = `await serve('Pool', { get: () => 1 }, { ...options, methods: ['get'] });`;
const clients = `setInterval(() => undefined, 1_000);
  const log = (level, event) => event === 'failover' && console.log('lost');
  for (let count = 0; count < 7; count++) await connect('Pool', { ...options, log, timeoutMs: 600_000 }).get();
  console.log('ready');`;

test.skipIf(lacks(whyNoNetworks()))(
  'all clients of another host notice a killed server without any ICMP error',
  async () => {
    const lan = new Lan();
    onTestFinished(() => lan.close());
    const [near, far] = [lan.machine(1), lan.machine(2)];
    far.ip('rule', 'add', 'ipproto', 'icmp', 'blackhole');
    const run = (machine: Machine, text: string) =>
      machine.start(process.execPath, '--input-type=module', '-e', start + text);
    near.run('registrar', '--asap', near.address);
    const victim = run(far, server);
    let output = '';
    for (const { stdout } of [run(near, clients), run(near, clients)])
      stdout?.on('data', (text) => (output += String(text)));
    await until(() => expect(output).toBe('ready\nready\n'));
    // One lifeline of each process of clients, and one in each direction between the server and its registrar.
    await until(() => expect(far.exec('ss', '-Htn').match(/ESTAB/g)).toHaveLength(4));
    await until(() => expect(far.exec('ss', '-Htno').match(/keepalive/g)).toHaveLength(4));
    // The kernel would reset a connection that the server has not accepted yet.
    await until(() => expect(far.exec('ss', '-Hltn')).toMatch(/^LISTEN +0 /));
    victim.kill('SIGKILL');
    await until(() => expect(output.match(/lost/g)).toHaveLength(14));
  },
);

test.skipIf(lacks(whyNoNetworks()))(
  'a client on the same host holds a lifeline, without keep-alives',
  async () => {
    const lan = new Lan();
    onTestFinished(() => lan.close());
    const host = lan.machine(1);
    const run = (text: string) => host.start(process.execPath, '--input-type=module', '-e', start + text);
    host.run('registrar', '--asap', host.address);
    const victim = run(server);
    let output = '';
    run(clients).stdout?.on('data', (text) => (output += String(text)));
    await until(() => expect(output).toBe('ready\n'));
    // Both ends of four lifelines: from the clients to the two others, and between those in each direction.
    await until(() => expect(host.exec('ss', '-Htn').match(/ESTAB/g)).toHaveLength(8));
    expect(host.exec('ss', '-Htno')).not.toContain('keepalive');
    victim.kill('SIGKILL');
    await until(() => expect(output.match(/lost/g)).toHaveLength(7));
  },
);

test.skipIf(lacks(whyNoNetworks()))('with RSERPOOL_LIFELINES=false, a server opens no TCP port', async () => {
  const lan = new Lan();
  onTestFinished(() => lan.close());
  const [near, closed, open] = [lan.machine(1), lan.machine(2), lan.machine(3)];
  near.run('registrar', '--asap', near.address);
  const program = [process.execPath, '--input-type=module', '-e', start + server];
  closed.start('env', 'RSERPOOL_LIFELINES=false', ...program);
  await until(() => expect(closed.exec('ss', '-Htn')).toContain('ESTAB')); // its own, to the registrar
  open.start('env', ...program);
  await until(() => expect(open.exec('ss', '-Hltn')).toContain('LISTEN'));
  expect(closed.exec('ss', '-Hltn')).toBe('');
});
