import { whyNoNetworks } from '@rserpool/testkit/lan';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import { expect, test } from 'vitest';
import { Shell } from './manual.ts';

const { command, root } = await builtRelease(lastRelease);

test.skipIf(lacks(whyNoNetworks(), missingProgram('curl')))(
  'the gateway works with a pool of the last release',
  async () => {
    const shell = Shell.open();
    shell.write(
      'servers.mjs',
      `import { serve } from '${root}/packages/rserpool/dist/rpc/index.js';
    await serve('numbers', { double: (number) => 2 * number }, { methods: ['double'] });
    class Order { apples = 0; add(apples) { return (this.apples += apples); } }
    await serve('orders', Order, { methods: ['add'], key: 'ab'.repeat(32) });
    console.log('ready');`,
    );
    await shell.start(`node '${command}' registrar --asap 127.0.0.1:3863 --enrp 127.0.0.1:0`);
    await shell.start('node servers.mjs');
    await shell.start('rserpool gateway numbers orders --listen 8500');
    await shell.start(`node '${command}' register Gateways tcp:8500`);
    await shell.start('rserpool proxy Gateways --listen 8000');
    expect(await shell.run('curl -d 21 127.0.0.1:8000/v1/pools/numbers/double')).toBe('42');
    const add = async (session?: string) => {
      const body = JSON.stringify({ input: 2, session });
      const answer = await shell.run(`curl -d '${body}' 127.0.0.1:8000/v1/calls/orders/add`);
      return JSON.parse(answer) as { result: number; session: string };
    };
    expect((await add((await add()).session)).result).toBe(4);
  },
);
