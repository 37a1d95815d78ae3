import { lacks } from '@rserpool/testkit/needs';
import { describe } from 'vitest';
import { TestKeys } from '../../../operations/test/test-keys.ts';
import { whyNoNetworks } from '@rserpool/testkit/lan';
import { test } from '../../../testkit/test/lan-test.ts';

const ping = ['ping', '--count', '1', '--deadline', '30s'];

describe.skipIf(lacks(whyNoNetworks()))('automatic configuration', { concurrent: true }, () => {
  test('--announce makes one pool without any address', async ({ lan, expect }) => {
    const [one, other, third] = [lan.machine(1), lan.machine(2), lan.machine(3)];
    for (const machine of [one, other, third]) machine.addDockerBridge(10);
    one.run('registrar', '--announce');
    other.run('registrar', '--announce', '--asap', '0.0.0.0');
    await third.run('serve', 'ping-pong', '--announce').line('ready');
    for (const { address } of [one, other])
      expect(await third.run(...ping, '--registrar', address).end()).toMatchObject({ code: 0 });
  });

  test('three hosts with Docker bridges get a secured pool with one command each', async ({
    lan,
    expect,
    onTestFinished,
  }) => {
    const keys = new TestKeys();
    onTestFinished(() => keys.remove());
    const [one, other, third] = [lan.machine(1), lan.machine(2), lan.machine(3)];
    for (const machine of [one, other, third]) machine.addDockerBridge(10);
    expect(await one.run('keys', keys.folder).end()).toMatchObject({ code: 0 });
    const secure = { RSERPOOL_INSECURE: 'false' };
    one.runWith(secure, 'registrar', '--announce', ...keys.as('registrar'));
    other.runWith(secure, 'serve', 'ping-pong', '--announce', ...keys.as('server'));
    expect(await third.run(...ping, '--announce', ...keys.as('client')).end()).toMatchObject({ code: 0 });
  });

  test('registrars on loopback are found on their machine, and no packet tells others', async ({
    lan,
    expect,
  }) => {
    const [here, there] = [lan.machine(1), lan.machine(2)];
    const listen = `for (const [group, port] of [['224.0.1.185', 3863], ['224.0.1.184', 9901]]) {
      const socket = dgram.createSocket('udp4', () => console.log('heard'));
      socket.bind(port, () => { socket.addMembership(group, '${there.address}'); console.log('listening'); });
    }`;
    let heard = '';
    there.start('node', '-e', listen).stdout?.on('data', (data) => (heard += String(data)));
    const registrars = ['127.0.0.2', '127.0.0.3'].map((address) =>
      here.run('registrar', '--announce', '--asap', address),
    );
    await here.run('serve', 'ping-pong', '--announce').line('ready');
    for (const registrar of registrars) {
      await registrar.line('peer-up', 'stderr');
      expect(registrar.stderr).toContain('announcing on this machine only');
    }
    expect(heard).toBe('listening\nlistening\n');
  });

  test.for(['sctp-udp', 'tcp'])(
    'a name with only an IPv6 address works over %s',
    async (transport, { lan, expect }) => {
      const [one, other] = [lan.machine(1), lan.machine(2)];
      for (const machine of [one, other]) machine.setHosts(`${one.ipv6} registrar.test`);
      const options = ['--transport', transport, '--registrar', 'registrar.test'];
      one.run('registrar', '--asap', 'registrar.test', '--transport', transport);
      other.run('serve', 'ping-pong', ...options);
      expect(await one.run(...ping, ...options).end()).toMatchObject({ code: 0 });
    },
  );
});
