// Registrars with the default transport, behind firewalls that drop one protocol in silence.
import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { expect, onTestFinished, test } from 'vitest';

test.skipIf(lacks(whyNoNetworks(), missingProgram('nft'))).each([
  { dropped: 'tcp', transport: 'sctp-udp', protocol: 'sctp' },
  { dropped: 'udp', transport: 'tcp', protocol: 'tcp' },
])(
  'two registrars share their pools although $dropped is dropped',
  async ({ dropped, transport, protocol }) => {
    const lan = new Lan();
    onTestFinished(() => lan.close());
    const [one, two] = [lan.machine(1), lan.machine(2)];
    const rule = `iif eth0 meta l4proto ${dropped} drop`;
    one.exec('nft', `table inet firewall { chain in { type filter hook input priority 0; ${rule}; }; }`);
    const everywhere = ['--asap', '0.0.0.0', '--enrp', '0.0.0.0', '--json'];
    await one.run('registrar', ...everywhere).event('ready');
    await one
      .run('serve', 'echo', '--registrar', one.address, '--transport', transport, '--json')
      .event('ready');
    await two.run('registrar', ...everywhere, '--peer', one.address).event('ready');
    const dump = async (): Promise<string> => (await two.run('dump', '--json').end()).stdout;
    await expect.poll(dump).toContain('EchoPool');
    expect(await dump()).toContain(`"protocol":"${protocol}","port":9901`);
  },
);
