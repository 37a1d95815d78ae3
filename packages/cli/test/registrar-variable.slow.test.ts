import { whyNoNetworks } from '@rserpool/testkit/lan';
import { lacks } from '@rserpool/testkit/needs';
import { expect } from 'vitest';
import { test } from '../../testkit/test/lan-test.ts';
import { ExitCode } from '../src/exit-code.ts';

test.skipIf(lacks(whyNoNetworks()))(
  'dump, top and drain ask the registrars of RSERPOOL_REGISTRAR',
  async ({ lan }) => {
    const [host, workstation, stopped] = [lan.machine(1), lan.machine(2), lan.machine(3)];
    await host.run('registrar', '--asap', host.address, '--enrp', host.address, '--json').event('ready');
    await host.run('serve', 'echo', '--registrar', host.address, '--allow-drain', '--json').event('ready');
    const run = (registrars: string, ...args: string[]) =>
      workstation.runWith({ RSERPOOL_REGISTRAR: registrars }, ...args).end();

    const registrars = `${stopped.address},${host.address}:3863`;
    const dump = await run(registrars, 'dump', '--json');
    expect(JSON.parse(dump.stdout)).toMatchObject({
      address: expect.stringContaining(host.address) as string,
      pools: [{}],
    });
    expect((await run(registrars, 'top')).stdout).toContain('EchoPool');
    expect((await run(registrars, 'drain', '--pool', 'EchoPool', '--force')).stdout).toContain('is drained');

    // The registrar at the default ports may be another one.
    const otherPort = `${host.address}:4000`;
    for (const command of [['dump'], ['top'], ['dashboard'], ['drain', '--pool', 'EchoPool']])
      expect(await run(otherPort, ...command)).toMatchObject({
        code: ExitCode.usage,
        stderr: expect.stringContaining("pass the address of a registrar's --enrp") as string,
      });
    expect(await run(otherPort, 'dump', host.address)).toMatchObject({ code: ExitCode.ok });
  },
);
