import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import type { ComponentJson } from '@rserpool/live-page/view-json';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { ExitCode } from '../../cli/src/exit-code.ts';
import { CliProcess, endAll } from '@rserpool/testkit/cli-process';
import { stories } from '../../live-page/src/page/stories.ts';
import { isRunning, processIds } from './demo-processes.ts';
import { postDeed, watchAsBrowser, watchPage } from './watch-page.ts';

afterAll(endAll);

const patient = { timeout: 30_000 };

test('the demo kills elements and a registrar, loses nothing, and leaves no process behind', async () => {
  const { code, stdout } = await new CliProcess([
    'demo',
    '--json',
    '--duration',
    '8',
    '--interval',
    '50ms',
  ]).end();
  const result = JSON.parse(stdout.split('\n').at(-1) ?? '') as Record<string, unknown>;
  expect(result).toMatchObject({
    event: 'result',
    problems: [],
    visited: false,
    pictures: { missingPoints: 0 },
    users: [
      { user: 'Anna', lost: 0, replyNumberGaps: 0 },
      { user: 'Ben', lost: 0, replyNumberGaps: 0 },
    ],
  });
  expect(Object.keys(result).join()).toBe(
    'event,users,takeovers,pictures,killed,crashed,visited,interrupted,problems',
  );
  expect(stdout).toMatch(/"text":"R1 started, process (\d+)","who":"R1","type":"start","pid":\1\}/);
  expect(result['takeovers']).not.toEqual([]);
  expect(result['killed']).toHaveLength(3);
  expect(code).toBe(ExitCode.ok);
  expect(processIds(stdout)).toHaveLength(10);
  expect(processIds(stdout).filter(isRunning)).toEqual([]);
});

test('the address stays on a screen of 24 rows, and the summary names commands that show a pool', async () => {
  const { code, stdout } = await new CliProcess(['demo', '--duration', '8']).end();
  const lines = stdout.split('\n');
  const url = /^To watch .*, open (http\S+)$/.exec(lines[0] ?? '')?.[1] ?? 'no address';
  const summaryStart = lines.findIndex((line) => line.startsWith('client '));
  expect(summaryStart).toBeGreaterThan(24);
  for (let end = 24; end < summaryStart; end++) expect(lines.slice(end - 23, end).join('\n')).toContain(url);
  expect(stdout).not.toContain('\u001b');
  expect([code, lines.at(-1)]).toEqual([ExitCode.ok, 'Nothing was lost.']);

  const [demoArguments = [], liveArguments = []] = lines
    .slice(-23)
    .flatMap((line) => /^ +npx --no-install rserpool (.*)$/.exec(line)?.[1] ?? [])
    .map((command) => command.split(' '));
  expect((await new CliProcess(liveArguments).end()).stdout).toMatch(/^file:.*live\.html$/);
  expect(demoArguments).toEqual(['demo', '--duration', '1h']);
  const waiting = new CliProcess(demoArguments);
  await waiting.line('Ben has a session');
  waiting.kill('SIGINT');
  expect((await waiting.end()).code).toBe(ExitCode.interrupted);
}, 120_000);

test('the last screen lists the moved parts of pictures, and counts moved sessions as the page does', async () => {
  const demo = new CliProcess(['demo']);
  const url = new URL(/http\S+/.exec(await demo.line('To watch'))?.[0] ?? '');
  const { view, leave } = await watchPage(url);
  const painter = () =>
    view()?.components.find(({ isMidTile, verbs }) => isMidTile && verbs.includes('kill'));
  await expect.poll(painter, patient).toBeDefined();
  const killed = painter()?.name ?? '';
  expect(await postDeed(url, 'kill', killed)).toEqual([204, '']);
  await expect.poll(() => demo.stdout, patient).toMatch(new RegExp(`picture in place of ${killed}`));
  // A session that has moved is counted with its first answer from the next server, so wait until the pictures of the kill are complete.
  const interrupted = view()?.pictures?.map(({ number }) => number) ?? [];
  const areComplete = () => interrupted.every((number, at) => (view()?.pictures?.[at]?.number ?? 0) > number);
  await expect.poll(areComplete, { timeout: 90_000 }).toBe(true);
  const moved = Object.fromEntries(view()?.totals ?? [])['sessions moved'];
  leave();

  const { stdout } = await demo.end();
  expect(stdout).toMatch(new RegExp(`^sessions moved +${moved}$`, 'm'));
  expect(stdout.match(/^.*'s (pings|picture) +\w +\w +\d+ ms$/gm)).toHaveLength(Number(moved));
  expect(stdout).toMatch(new RegExp(`^part \\d of \\w+'s picture +${killed} `, 'm'));
}, 180_000);

test('the last screen has no table of takeovers if nothing has moved', async () => {
  const demo = new CliProcess(['demo']);
  const { leave } = await watchPage(new URL(/http\S+/.exec(await demo.line('To watch'))?.[0] ?? ''));
  await demo.line('Somebody watches');
  leave();
  const { stdout } = await demo.end();
  expect(stdout).toMatch(/^sessions moved +0$/m);
  expect(stdout).not.toMatch(/took over|moved session/);
}, 120_000);

test('over TLS, Ctrl-C ends the demo and all its processes, and prints the last screen', async () => {
  const demo = new CliProcess(['demo', '--tls']);
  await demo.line('Anna has a session');
  await demo.line('Ben has a session');
  expect(processIds(demo.stdout).filter(isRunning)).toHaveLength(10);
  demo.kill('SIGINT');
  const { code, stdout } = await demo.end();
  expect(code).toBe(ExitCode.interrupted);
  expect(stdout).toMatch(/^Anna +[1-9][^]*\nNothing was lost\.$/m);
  expect(processIds(stdout).filter(isRunning)).toEqual([]);
});

test('Ctrl-C while the demo starts leaves no process behind, and reports no failure', async () => {
  const demo = new CliProcess(['demo']);
  await demo.line('Ben started');
  demo.kill('SIGINT');
  const { code, stdout } = await demo.end();
  expect([code, stdout.split('\n').at(-1)]).toEqual([ExitCode.interrupted, 'Nothing was lost.']);
  expect(processIds(stdout).filter(isRunning)).toEqual([]);
});

test('when a demo is killed, nothing stays behind here or on a machine that has joined, not even what hangs', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-killed-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const within = ['env', `TMPDIR=${folder}`];
  const demo = new CliProcess(['demo', '--json', '--tls', '--invite-at', '127.0.0.1'], { within });
  const url = new URL(String((await demo.event('page'))['url']));
  const joining = ['demo', '--join', String((await demo.event('invitation'))['join'])];
  const killed = new CliProcess(joining, { within });
  await demo.line('F joined the pool');
  const guest = new CliProcess(joining, { within });
  await demo.line('H joined the pool');
  for (const who of ['R1', 'A', 'Anna', 'F', 'H'])
    expect(await postDeed(url, 'hang', who)).toEqual([204, '']);
  await Promise.all([killed.line('F hangs'), guest.line('H hangs')]);
  expect(processIds(demo.stdout).filter(isRunning)).toHaveLength(14);

  killed.kill('SIGKILL');
  await expect.poll(() => processIds(killed.stdout).filter(isRunning), patient).toEqual([]);
  await demo.line('127.0.0.1 no longer answers, and is gone with F and G');
  expect(await postDeed(url, 'start', 'F')).toEqual([409, 'There is no F.']);
  demo.kill('SIGKILL');
  expect((await guest.end()).code).toBe(ExitCode.failure);
  await expect.poll(() => processIds(demo.stdout).filter(isRunning), patient).toEqual([]);
  expect(readdirSync(folder)).toEqual([]);
});

test.each([
  ['this system', []],
  ['Windows', ['--import', new URL('windows-signals.js', import.meta.url).href]],
])(
  'a visitor of its live page kills, hangs and starts real processes, with the signals of %s',
  async (_, nodeOptions) => {
    const demo = new CliProcess(['demo', '--json'], { nodeOptions });
    const url = new URL(String((await demo.event('page'))['url']));
    const { view, leave } = await watchPage(url);
    const component = (name: string): Partial<ComponentJson> =>
      view()?.components.find((other) => other.name === name) ?? {};
    const act = async (verb: string, who: string): Promise<void> =>
      expect(await postDeed(url, verb, who)).toEqual([204, '']);
    const element = (): string => /pings (\w)$/.exec(component('Anna').detail ?? '')?.[1] ?? '';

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
    const totals = (): Record<string, string> => Object.fromEntries(view()?.totals ?? []);
    await expect.poll(() => demo.stdout.match(/Anna moved from/g)?.length, patient).toBeGreaterThanOrEqual(4);
    await expect.poll(() => Number(totals()['pictures']), patient).toBeGreaterThan(0);
    expect(totals()).toMatchObject({ lost: '0', 'points lost': '0' });
    expect(Number(totals()['sessions moved'])).toBeGreaterThanOrEqual(4);
    leave();
    const { code, stdout, stderr } = await demo.end();
    expect(code, `${stdout}\n${stderr}`).toBe(ExitCode.ok);
    expect(JSON.parse(stdout.split('\n').at(-1) ?? '')).toMatchObject({
      visited: true,
      killed: [killed, 'R1'],
    });
    expect(processIds(stdout).filter(isRunning)).toEqual([]);
  },
);

test('at every moment the busiest server is in the middle of a tile, which moves when a visitor kills it', async () => {
  const demo = new CliProcess(['demo', '--json']);
  const url = new URL(String((await demo.event('page'))['url']));
  const { view, leave } = await watchAsBrowser(url);
  const deedsOf = (title: string) => {
    const latest = view();
    return (latest && stories.find((story) => story.title === title)?.deeds(latest)) ?? [];
  };
  const isMidTile = () => view()?.components.some((component) => component.isMidTile) === true;
  const canAct = () => view()?.components.some(({ verbs }) => verbs.length > 0) === true;
  await expect.poll(() => isMidTile() && canAct(), patient).toBe(true);

  // Without failures, until each client has rested once.
  while (!view()?.pictures?.every(({ number }) => number >= 2)) {
    expect(isMidTile(), `at ${view()?.nowMs} ms`).toBe(true);
    await setTimeout(100);
  }
  // Two kills come just when a client has finished a picture, and two whenever the previous one is over.
  for (const waitsForRest of [true, false, true, false]) {
    const completed = () => demo.stdout.match(/"type":"picture"/g)?.length;
    const before = completed();
    if (waitsForRest) await expect.poll(completed, patient).not.toBe(before);
    const who = deedsOf('Kill the busiest server')[0]?.who ?? '';
    const printed = demo.stdout.length;
    expect(await postDeed(url, 'kill', who)).toEqual([204, '']);
    await expect.poll(() => demo.stdout.slice(printed), patient).toMatch(new RegExp(`part \\d: ${who} → `));
    await expect.poll(() => deedsOf('Start everything'), patient).toEqual([{ verb: 'start', who }]);
    expect(await postDeed(url, 'start', who)).toEqual([204, '']);
    await expect.poll(() => demo.stdout.slice(printed), patient).toContain(`${who} started`);
  }
  leave();
  expect((await demo.end()).code).toBe(ExitCode.ok);
}, 120_000);
