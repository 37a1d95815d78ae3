import type { ComponentJson } from '@rserpool/live-page/view-json';
import { afterAll, expect, test } from 'vitest';
import { ExitCode } from '../../cli/src/exit-code.ts';
import { CliProcess, endAll, startRegistrar } from '@rserpool/testkit/cli-process';
import { watchPage } from '../../demo/test/watch-page.ts';

afterAll(endAll);

const patient = { timeout: 30_000 };
const timers = ['heartbeatCycleMs=300', 'maxTimeLastHeardMs=1000', 'maxTimeNoResponseMs=500'].flatMap(
  (timer) => ['--timer', timer],
);

test('the dashboard shows a network while its registrars come and go', async () => {
  const first = await startRegistrar('--id', '0xa1', ...timers);
  const second = await startRegistrar('--id', '0xa2', '--peer', first.enrp, ...timers);
  const dashboard = new CliProcess([
    ...['dashboard', first.enrp, '--status-listen', '127.0.0.1:0', '--interval', '200ms'],
    ...['--token', 'a token that stays', '--log-level', 'info'],
  ]);
  const { address } = JSON.parse(await dashboard.line('"listening"', 'stderr')) as { address: string };
  const report = ['--status-server', address, '--status-interval', '200ms'];
  const url = new URL((await dashboard.line('dashboard ready: ')).replace('dashboard ready: ', ''));
  expect(url.searchParams.get('token')).toBe('a token that stays');
  const { view, leave } = await watchPage(url);
  const component = (name: string): Partial<ComponentJson> =>
    view()?.components.find((other) => other.name === name) ?? {};

  const registrars = ['--registrar', second.asap, '--registrar', first.asap];
  const element = new CliProcess([
    ...['serve', 'ping-pong', '--id', '0xe1', '--json', '--registrar', second.asap, ...report],
  ]);
  await element.event('ready');
  const ping = new CliProcess(['ping', ...registrars, ...report]);
  await expect.poll(() => component('e1'), patient).toMatchObject({ pool: 'PingPongPool', home: 'R2' });
  expect(component('e1').policy).toBe('round-robin');
  await expect
    .poll(() => view()?.components.find(({ kind }) => kind === 'user')?.sessions, patient)
    .toEqual({ e1: 1 });
  expect(view()?.components.flatMap(({ verbs }) => verbs)).toEqual([]);

  second.process.kill('SIGKILL');
  await expect.poll(() => component('R2').state, patient).toBe('off');
  await expect.poll(() => component('e1').home, patient).toBe('R1');
  await startRegistrar('--id', '0xa2', '--enrp', second.enrp, '--peer', first.enrp, ...timers);
  await expect.poll(() => component('R2').state, patient).toBe('works');
  first.process.kill('SIGKILL'); // from now on, the handlespace comes from the other one
  element.kill('SIGKILL');
  await expect.poll(() => [component('R1').state, component('e1')], patient).toEqual(['off', {}]);

  ping.kill('SIGKILL');
  const client = () => view()?.components.find(({ kind }) => kind === 'user');
  await expect.poll(() => client()?.ageMs, patient).toBeGreaterThan(600);
  await expect.poll(client, patient).toBeUndefined();
  expect(view()?.notes.map(({ text }) => text)).toContainEqual(
    expect.stringContaining('has sent no status report'),
  );

  leave();
  dashboard.kill('SIGTERM');
  expect((await dashboard.end()).code).toBe(ExitCode.ok);
}, 120_000);
