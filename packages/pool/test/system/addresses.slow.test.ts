import { once } from 'node:events';
import { lacks } from '@rserpool/testkit/needs';
import { describe } from 'vitest';
import type { CliProcess } from '@rserpool/testkit/cli-process';
import { TestKeys } from '../../../operations/test/test-keys.ts';
import { type Machine, whyNoNetworks } from '@rserpool/testkit/lan';
import { test } from '../../../testkit/test/lan-test.ts';

/** Web servers at these `[host, port]`, which answer with the address that was asked. */
async function startServers(machine: Machine, ...places: readonly [string, number][]): Promise<void> {
  const program = `Promise.all(${JSON.stringify(places)}.map(([host, port]) => events.once(
    http.createServer(({ socket }, response) => response.end(socket.localAddress)).listen(port, host), 'listening'
  ))).then(() => console.log('listening'))`;
  const { stdout } = machine.start('node', '-e', program);
  if (stdout !== null) await once(stdout, 'data');
}

async function joined(register: CliProcess): Promise<string | undefined> {
  return (await register.line('is in pool')).split(' ')[0];
}

describe.skipIf(lacks(whyNoNetworks()))('the address of a server', { concurrent: true }, () => {
  test('beside its registrar it is a network address if it can be, and loopback stays on its machine', async ({
    lan,
    expect,
    onTestFinished,
  }) => {
    const keys = new TestKeys();
    onTestFinished(() => keys.remove());
    await keys.update();
    const [here, there] = [lan.machine(1), lan.machine(2)];
    const everywhere = ['--asap', '0.0.0.0', '--enrp', '0.0.0.0', ...keys.as('registrar')];
    const registrar = here.run('registrar', ...everywhere);
    there.run('registrar', ...everywhere, '--peer', here.address);
    await startServers(here, ['0.0.0.0', 8080], ['127.0.0.1', 8081]);
    await registrar.line('peer-up', 'stderr');
    const open = here.run('register', 'Open', 'tcp:8080', '--check-http', '/', ...keys.as('server'));
    const closed = here.run('register', 'Closed', 'tcp:8081', ...keys.as('server'));
    expect(await joined(open)).toBe('tcp://10.9.0.1:8080');
    expect(await joined(closed)).toBe('tcp://127.0.0.1:8081');
    await closed.line('but not at 10.9.0.1:8081', 'stderr');

    const resolve = (machine: Machine, pool: string, at: string) =>
      machine.run('resolve', pool, '--registrar', at, ...keys.as('client')).end();
    for (const at of [here.address, '127.0.0.1']) {
      expect((await resolve(there, 'Open', at)).stdout).toContain('10.9.0.1:8080');
      expect((await resolve(there, 'Closed', at)).stderr).toContain('only on loopback of another machine');
    }
    for (const at of [here.address, there.address])
      expect((await resolve(here, 'Closed', at)).stdout).toContain('127.0.0.1:8081');
    expect(registrar.stderr).toContain('server withheld from another machine');
  });

  test('a registrar on loopback leaves it there, and one that starts later on the network moves it', async ({
    lan,
    expect,
  }) => {
    const here = lan.machine(1);
    await startServers(here, ['::', 8080]);
    const first = here.run('registrar');
    const register = here.run('register', 'Web', 'tcp:8080');
    expect(await joined(register)).toBe('tcp://127.0.0.1:8080');
    first.kill('SIGTERM');
    await first.end();
    here.run('registrar', '--asap', '0.0.0.0');
    await register.line('tcp://10.9.0.1:8080 is in pool');
  });

  test.for([
    ['10.9.0.2', '0.0.0.0', '127.0.0.1', '10.9.0.1'],
    ['[fd09::2]', '::', '::1', '[fd09::1]'],
  ] as const)(
    'with a registrar at %s, every kind of check sees a server that listens only on loopback',
    async ([at, everywhere, loopback, own], { lan, expect }) => {
      const [here, there] = [lan.machine(1), lan.machine(2)];
      there.run('registrar', '--asap', at);
      await startServers(here, [everywhere, 8080], [loopback, 8081]);
      const register = (...args: string[]) => here.run('register', 'Web', ...args, '--registrar', at);
      const refused = [[], ['--check', 'true'], ['--check-http', '/']].map((check) =>
        register('tcp:8081', ...check),
      );
      const isTold = `test "$RSERPOOL_SERVER_HOST" = ${own.replace(/[[\]]/g, '')}`;
      expect(await joined(register('tcp:8080', '--check', isTold))).toBe(`tcp://${own}:8080`);
      for (const each of refused) await each.line(`but not at ${own}:8081`, 'stderr');
      expect((await there.run('resolve', 'Web', '--registrar', at).end()).stdout).not.toContain('8081');
    },
  );

  test('the gateway and DNS give other machines no loopback address', async ({
    lan,
    expect,
    onTestFinished,
  }) => {
    const keys = new TestKeys();
    onTestFinished(() => keys.remove());
    const token = 'a-token-of-this-test';
    const [here, there] = [lan.machine(1), lan.machine(2)];
    here.run('registrar');
    await startServers(here, ['0.0.0.0', 8080]);
    for (const host of ['127.0.0.1', here.address])
      await joined(here.run('register', 'Web', `tcp:${host}:8080`));
    const services = [
      here.run('gateway', 'Web', '--listen', '[::]:8500', '--token-file', keys.write('token', token)),
      here.run('dns', 'Web', '--listen', '0.0.0.0:8600'),
    ];
    for (const service of services) await service.line('');
    const program = `(async () => {
      const get = async (route) => (await fetch('http://10.9.0.1:8500/v1/pools/Web/' + route, { headers: { Authorization: 'Bearer ${token}' } })).text();
      const resolver = new dns.promises.Resolver();
      resolver.setServers(['10.9.0.1:8600']);
      console.log(JSON.stringify([
        await get('servers'), await get('prometheus'), (await get('select')) + (await get('select')), await resolver.resolve4('web.pool'),
      ].map((answer) => [...new Set(String(answer).match(/\\d+\\.\\d+\\.\\d+\\.\\d+/g))].sort().join())));
    })()`;
    const ask = (machine: Machine): unknown => JSON.parse(machine.exec('node', '-e', program));
    await expect.poll(() => ask(here), { timeout: 30_000 }).toEqual(Array(4).fill('10.9.0.1,127.0.0.1'));
    expect(ask(there)).toEqual(Array(4).fill('10.9.0.1'));
    for (const service of services) await service.line('server withheld from another machine', 'stderr');
  });
});

test.skipIf(lacks(whyNoNetworks()))(
  'with announce, a server of the library opens a port only for a registrar on the network',
  async ({ lan, expect }) => {
    const [here, there] = [lan.machine(1), lan.machine(2)];
    const library = new URL('../../dist/index.js', import.meta.url);
    const program = `import('${library.href}').then(async ({ PoolElement, silent }) => {
      const element = await PoolElement.register({ pool: 'P', announce: true, commits: false, serve() {}, timeoutMs: 30000, log: silent });
      console.log(element.address);
      await element.deregister();
    })`;
    await there.run('registrar', '--announce').line('ready');
    expect(here.exec('node', '-e', program)).toContain('//10.9.0.1:');
    there.plug('down');
    await here.run('registrar').line('ready');
    expect(here.exec('node', '-e', program)).toContain('//127.0.0.1:');
  },
);
