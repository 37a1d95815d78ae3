import type { ComponentView } from '@rserpool/web/view';
import { afterAll, expect, test } from 'vitest';
import { ExitCode } from '../src/exit-code.ts';
import { CliProcess, endAll } from './cli-process.ts';
import { watchPage } from './watch-page.ts';

afterAll(endAll);

const patient = { timeout: 30_000 };

/** The processes that the demo reports to have started. */
function processIds(stdout: string): readonly number[] {
  return [...new Set(Array.from(stdout.matchAll(/process (\d+)/g), ([, pid]) => Number(pid)))];
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}

test('the demo kills elements and a registrar, loses nothing, and leaves no process behind', async () => {
  const { code, stdout } = await new CliProcess([
    'demo',
    '--json',
    '--duration',
    '8',
    '--interval',
    '50',
  ]).end();
  const result = JSON.parse(stdout.split('\n').at(-1) ?? '') as Record<string, unknown>;
  expect(result).toMatchObject({
    event: 'result',
    problems: [],
    visited: false,
    users: [
      { user: 'Anna', lost: 0, replyNumberGaps: 0 },
      { user: 'Ben', lost: 0, replyNumberGaps: 0 },
    ],
  });
  expect(result['takeovers']).not.toEqual([]);
  expect(result['killed']).toHaveLength(3);
  expect(code).toBe(ExitCode.ok);
  expect(processIds(stdout)).toHaveLength(10);
  expect(processIds(stdout).filter(isRunning)).toEqual([]);
}, 120_000);

test('over TLS, Ctrl-C ends the demo and all its processes', async () => {
  const demo = new CliProcess(['demo', '--tls']);
  await demo.line('Anna has a session');
  await demo.line('Ben has a session');
  expect(processIds(demo.stdout).filter(isRunning)).toHaveLength(10);
  demo.kill('SIGINT');
  const { code, stdout } = await demo.end();
  expect(code).toBe(ExitCode.interrupted);
  expect(processIds(stdout).filter(isRunning)).toEqual([]);
}, 60_000);

test.each([
  ['this system', []],
  ['Windows', ['--import', new URL('windows-signals.js', import.meta.url).href]],
])(
  'a visitor of its live page kills, hangs and starts real processes, with the signals of %s',
  async (_, nodeOptions) => {
    const demo = new CliProcess(['demo', '--json'], { nodeOptions });
    const url = new URL(String((await demo.event('page'))['url']));
    const { view, leave } = await watchPage(url);
    const component = (name: string): Partial<ComponentView> =>
      view()?.components.find((other) => other.name === name) ?? {};
    const act = async (verb: string, who: string): Promise<void> => {
      const headers = { 'content-type': 'application/json' };
      const body = JSON.stringify({ verb, who });
      const response = await fetch(new URL(`act${url.search}`, url), { method: 'POST', headers, body });
      expect([response.status, await response.text()]).toEqual([204, '']);
    };
    const element = (): string => Object.keys(component('Anna').sessions ?? {})[0] ?? '';

    await expect.poll(element, patient).not.toBe('');
    await expect.poll(() => component('Anna').verbs, patient).toContain('kill');
    const killed = element();
    const [pid = 0] = processIds(await demo.line(`${killed} started`));
    await act('kill', killed);
    await expect.poll(() => isRunning(pid), patient).toBe(false);
    await expect.poll(element, patient).not.toBe(killed);
    await expect.poll(element, patient).not.toBe('');
    await act('start', killed);
    await expect.poll(() => component(killed).home, patient).toMatch(/^R/);

    await act('kill', 'R1');
    await expect.poll(() => component('R1').state, patient).toBe('off');
    await act('start', 'R1');
    const unplugged = element();
    await act('unplug', unplugged);
    await expect.poll(element, patient).not.toBe(unplugged);
    await expect.poll(element, patient).not.toBe('');
    await act('wake', unplugged);
    await expect.poll(() => component(unplugged).home, patient).toMatch(/^R/);
    const hung = element();
    await act('hang', hung);
    await expect.poll(() => [hung, ''].includes(element()), patient).toBe(false);
    await act('wake', hung);
    await act('drain', hung);
    await expect.poll(() => component(hung).verbs, patient).toEqual(['start']);
    await act('hang', element()); // it stays so until the end
    await expect
      .poll(() => Object.fromEntries(view()?.totals ?? []), patient)
      .toMatchObject({
        lost: '0',
        'sessions moved': expect.stringMatching(/^[4-8]$/) as string,
      });
    leave();
    const { code, stdout } = await demo.end();
    expect(code).toBe(ExitCode.ok);
    expect(JSON.parse(stdout.split('\n').at(-1) ?? '')).toMatchObject({
      visited: true,
      killed: [killed, 'R1'],
    });
    expect(processIds(stdout).filter(isRunning)).toEqual([]);
  },
  120_000,
);
