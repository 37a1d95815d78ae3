import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test } from 'vitest';
import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';
import { Site, words as wordsOf } from './site.ts';

const address = '10.9.0.100';

test.skipIf(lacks(whyNoNetworks(), missingProgram('nft', 'sipp')))(
  'SIP servers answer clients directly, and their calls survive the dispatcher',
  async () => {
    const lan = new Lan();
    const folder = mkdtempSync(join(tmpdir(), 'rserpool-direct-sip-'));
    onTestFinished(async () => {
      await lan.close();
      rmSync(folder, { recursive: true });
    });
    const [keys, records] = [join(folder, 'keys.txt'), join(folder, 'records')];
    writeFileSync(keys, `sara:${'42'.repeat(32)}\n`, { mode: 0o600 });
    const client = lan.machine(7);
    const words = (line: string): readonly string[] =>
      `${line} --address ${address} --registrar ${client.address} --json`.split(' ');
    await client
      .run('registrar', '--asap', client.address, '--enrp', client.address, '--json')
      .event('ready');
    await Promise.all(
      [lan.machine(11), lan.machine(12)].map(async (server) => {
        // sipp has one address, so another one takes the probes.
        server.start('sipp', ...`-sn uas -nostdin -aa -i ${server.address} -p 5060`.split(' '));
        await server
          .run(...words('sara node --dispatcher 10.9.0.2 --dispatcher 10.9.0.3'))
          .event('registered');
        // Both servers announce the same port.
        server.start(
          'sipp',
          ...`-sn uas -nostdin -i ${address} -p 5060 -mi ${address} -mp 7000 -rtp_echo`.split(' '),
        );
      }),
    );
    const start = (id: number) =>
      lan
        .machine(id)
        .run(
          ...words(
            `sara dispatcher --data-plane direct --interface eth0 --admission calls --calls-per-server 2 --id ${id} --listen 10.9.0.${id} --partner 10.9.0.${5 - id}`,
          ),
          '--partner-keys',
          keys,
          '--call-records',
          records,
        );
    const active = start(2);
    await active.event('active');
    const standby = start(3);
    await standby.event('standby-ready');

    // With such a name, requests and responses come in fragments.
    const long = client.start(
      'sipp',
      ...`-sn uac -nostdin -m 1 -timeout 20 -timeout_error -i ${client.address} -s ${'a'.repeat(700)} ${address}`.split(
        ' ',
      ),
    );
    expect(await once(long, 'exit')).toEqual([0, null]);

    const people = client.run('sara', 'call', '--address', address, '--calls', '4', '--json');
    await people.event('talking');
    await sleep(1_500);
    active.kill('SIGKILL');
    expect(await standby.event('active')).toMatchObject({ calls: 4 });
    await sleep(1_500);
    people.kill('SIGINT');
    expect(await people.event('result')).toMatchObject({ records: Array(4).fill({ dialledAgain: 0 }) });
    await until(() => expect(readFileSync(records, 'utf8').match(/"client-bye"/g)).toHaveLength(5));
  },
);

test.skipIf(lacks(whyNoNetworks(), missingProgram('nft', 'sipp', 'ss')))(
  "servers report to UDP port 7061, and a dead server's call ends although its media flows",
  async () => {
    const site = await Site.start();
    const {
      client,
      server,
      machines: [machine],
    } = site;
    // Only this sipp takes the probes, so the other one still echoes the media when it has died.
    const probed = server.start('sipp', ...wordsOf(`-sn uas -nostdin -aa -i ${server.address} -p 5060`));
    await server
      .run(...wordsOf(`sara node --address ${address} --dispatcher ${machine.address}`), ...site.common)
      .event('registered');
    server.start(
      'sipp',
      ...wordsOf(`-sn uas -nostdin -i ${address} -p 5060 -mi ${address} -mp 7000 -rtp_echo`),
    );
    const dispatcher = site.startDispatcher(
      machine,
      `--data-plane direct --address ${address} --interface eth0`,
    );
    await dispatcher.event('active');
    expect(machine.exec('ss', '--udp', '--listening', '--numeric')).toContain('0.0.0.0:7061 ');

    await client.run(...wordsOf(`sara call --address ${address} --calls 1 --json`)).event('talking');
    probed.kill('SIGKILL');
    expect(await dispatcher.event('server-lost')).toMatchObject({ calls: 1 });
  },
);
