import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';
import { lacks } from '@rserpool/testkit/needs';
import { describe, expect, onTestFinished, test } from 'vitest';
import { TestKeys } from '../../../operations/test/test-keys.ts';

const ping = ['ping', '--count', '1', '--deadline', '60s'];

function twoMachines(): [Machine, Machine] {
  const lan = new Lan({ insecure: false });
  onTestFinished(() => lan.close());
  return [lan.machine(1), lan.machine(2)];
}

function newFolder(): TestKeys {
  const keys = new TestKeys();
  onTestFinished(() => keys.remove());
  return keys;
}

describe.skipIf(lacks(whyNoNetworks()))('on a network', () => {
  test.each([
    'registrar --asap 10.9.0.1',
    'serve echo --registrar 10.9.0.2',
    'serve scripting --allow-unsigned --registrar 10.9.0.2',
    'register Web tcp:8080 --registrar 10.9.0.2',
    'sara node --service udp:10.9.0.1:5060 --registrar 10.9.0.2',
    'sara answer --registrar 10.9.0.2',
    'demo --invite --transport tcp',
  ])('`%s` ends with its remedy', async (line) => {
    const [machine] = twoMachines();
    const { code, stderr } = await machine.run(...line.split(' ')).end();
    expect(stderr).toContain('--insecure');
    expect(code).toBe(2);
  });

  test('the flag, the variable and the entry each open a process, and clients need none', async () => {
    const [one, other] = twoMachines();
    const config = newFolder().write('registrar.yaml', `asap: ${one.address}\ninsecure: true\n`);
    const registrar = ['--registrar', one.address];
    one.run('registrar', '--config', config);
    await one.run('serve', 'ping-pong', '--asap-worker', '--insecure', ...registrar).line('ready');
    await other.runWith({ RSERPOOL_INSECURE: 'true' }, 'serve', 'echo', ...registrar).line('ready');
    expect(await other.run(...ping, ...registrar).end()).toMatchObject({ code: 0 });
  });

  test('processes with credentials need no flag', async () => {
    const [one, other] = twoMachines();
    const keys = newFolder();
    await keys.update();
    const registrar = ['--registrar', one.address];
    one.run('registrar', '--asap', one.address, ...keys.as('registrar'));
    await one.run('serve', 'ping-pong', '--asap-worker', ...registrar, ...keys.as('server')).line('ready');
    expect(await other.run(...ping, ...registrar, ...keys.as('client')).end()).toMatchObject({ code: 0 });
  });

  test('multicast on loopback needs no flag, and nothing listens beyond it', async () => {
    const [machine] = twoMachines();
    const announce = ['--announce', '--announce-interface', 'lo'];
    machine.run('registrar', ...announce);
    await machine.run('serve', 'ping-pong', ...announce).line('ready');
    const listening = machine.exec('ss', '--no-header', '--listening', '--tcp', '--numeric');
    const hosts = listening
      .trim()
      .split('\n')
      .map((line) => line.split(/\s+/)[3]?.split(':')[0]);
    expect(new Set(hosts)).toEqual(new Set(['127.0.0.1']));
  });

  test('`status` listens on loopback, and says how to hear other machines', async () => {
    const [machine] = twoMachines();
    const { stderr } = await machine.run('status', '--for', '0').end();
    expect(stderr).toContain('127.0.0.1:2960');
    expect(stderr).toMatch(/no component reported.*--listen 0\.0\.0\.0/);
  });
});
