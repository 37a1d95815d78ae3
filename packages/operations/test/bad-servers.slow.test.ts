import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { expect, onTestFinished, test } from 'vitest';
import board from '../../../deploy/grafana-board.json' with { type: 'json' };
import { TestKeys } from './test-keys.ts';

const pathOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url));
const program = pathOf('ailing-pool.mjs');
const hosts = ['good-1', 'good-2', 'throws', 'slow', 'hangs', 'unreachable', 'frozen', 'isolated'];
const twoMinutes = { timeout: 120_000, interval: 2_000 };

test.skipIf(lacks(whyNoNetworks() ?? missingProgram('prometheus') ?? missingProgram('promtool')))(
  'with the shipped settings, a live Prometheus names each bad server within two minutes, and no good one',
  async () => {
    const [lan, keys] = [new Lan(), new TestKeys()];
    onTestFinished(() => lan.close().then(() => keys.remove()));
    await keys.update();
    const [centre, client] = [lan.machine(1), lan.machine(2)];
    const as = (identity: string) => ({
      RSERPOOL_CREDENTIAL: keys.path(identity),
      RSERPOOL_REGISTRAR: centre.address,
    });
    centre.runWith(as('registrar'), 'registrar', '--asap=0.0.0.0', '--enrp=0.0.0.0', '--http=127.0.0.1:9090');
    const servers = hosts.map((host, index) => {
      const machine = lan.machine(10 + index);
      return { host, machine, process: machine.runNode([host], as('server'), { program }) };
    });
    client.runNode(['client'], as('client'), { program });
    const targets = [['127.0.0.1:9090'], servers.map(({ machine }) => `${machine.address}:9090`)];
    const settings = readFileSync(pathOf('../../../deploy/prometheus.yaml'), 'utf8')
      .replace('prometheus-alerts.yaml', (name) => pathOf(`../../../deploy/${name}`))
      .replaceAll(
        /dns_sd_configs:\n.*/g,
        () => `static_configs: [targets: ${JSON.stringify(targets.shift())}]`,
      );
    centre.start(
      'prometheus',
      `--config.file=${keys.write('prometheus.yaml', settings)}`,
      `--storage.tsdb.path=${keys.path('prometheus')}`,
      '--web.listen-address=127.0.0.1:9000',
      '--log.level=warn',
    );
    const ask = (query: string) => {
      const text = centre.exec('promtool', 'query', 'instant', '-o', 'json', 'http://127.0.0.1:9000', query);
      return (JSON.parse(text) as { metric: Record<string, string> }[]).map(({ metric }) => metric);
    };
    const named = (query: string) =>
      ask(query)
        .map(({ alertname, host }) => `${alertname} ${host}`)
        .sort();
    const firing = 'ALERTS{alertstate="firing",server=~"0x.{8}"}';
    await expect
      .poll(() => ask('outcome:rserpool_calls:share{outcome="ok"}'), twoMinutes)
      .toHaveLength(hosts.length);
    await sleep(45_000); // good calls fill the windows of the rules

    for (const { host, machine, process } of servers) {
      process.kill(host === 'frozen' ? 'SIGSTOP' : 'SIGUSR2');
      if (host === 'unreachable') machine.ip('route', 'add', 'blackhole', client.address);
      if (host === 'isolated')
        machine.ip('rule', 'add', 'to', centre.address, 'sport', '10000-65000', 'blackhole');
    }
    const expected = [
      'CallsFail throws',
      'CallsTimeOut hangs',
      'ServerDown frozen',
      'ServerSlow slow',
      'ServerUnreachable unreachable',
      'ServerWithoutRegistrar isolated',
    ];
    await expect.poll(() => named(firing), twoMinutes).toEqual(expect.arrayContaining(expected));
    expect(named(`last_over_time(${firing}[1h])`).join()).not.toContain('good');

    for (const { expr } of board.panels.flatMap((panel) => panel.targets))
      if (expr.includes('_server_')) expect(ask(expr.replaceAll(/\$__\w+/g, '1m')), expr).not.toEqual([]);
    const shown = (command: string): string =>
      centre.exec(
        process.execPath,
        pathOf('../../cli/bin/rserpool.js'),
        command,
        centre.address,
        '--credential',
        keys.path('operator'),
      );
    const top = shown('top');
    expect(top).toMatch(/throws .* failing.* 100 %/);
    expect(top).toMatch(/hangs .* failing.* 100 % +\d{4,} ms/);
    expect(top).toMatch(/ slow .* 0 % +\d{3,} ms/);
    expect(shown('dump')).toMatch(/throws .* 100 %/);
  },
);
