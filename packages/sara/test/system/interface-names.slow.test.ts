import { whyNoNetworks } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { describe, expect, test } from 'vitest';
import { address, Site, words } from './site.ts';

const innerAddress = '10.9.0.101';
/** Longer than the 15 characters that a main name may have. */
const alternativeName = 'enp0s20f0u1u2u3c2';

/** Gives a neighbour the entry of a former owner, which only an announcement replaces. */
function rememberFormerOwner(neighbour: Machine, host: string): void {
  neighbour.ip(...words('ntable change name arp_cache dev eth0 delay_probe 3600000'));
  neighbour.ip(...words(`neighbour add ${host} lladdr 02:00:00:00:00:99 dev eth0 nud stale`));
}

describe.skipIf(lacks(whyNoNetworks(), missingProgram('nft')))("an interface's alternative name", () => {
  test.each([
    ['proxy', `--address ${address} --inner-address ${innerAddress} --inner-interface ${alternativeName}`],
    ['kernel', `--address ${address} --data-plane kernel`],
    ['direct', `--tcp --address ${address}:7000`],
  ])('works like its main name: %s', async (plane, options) => {
    const site = await Site.start();
    for (const machine of site.machines)
      machine.ip(...words(`link property add dev eth0 altname ${alternativeName}`));
    rememberFormerOwner(site.client, address);
    rememberFormerOwner(site.server, innerAddress);
    await (plane === 'direct' ? site.startTcpServer() : site.startSipServer());
    const [active, standby] = await site.startPair(`${options} --interface ${alternativeName}`);
    const goesOn = await site.converse(plane === 'direct' ? 'tcp' : 'sip');

    active.kill('SIGKILL');
    await standby.event('active');
    await goesOn();
    for (const { stderr } of [active, standby])
      expect(stderr).not.toMatch(/cannot announce|cannot hear the other dispatcher/);
  });
});
