import { readFileSync } from 'node:fs';
import type { ComponentView } from '@rserpool/live-page/view';
import { lacks, missingLinux, missingProgram } from '@rserpool/testkit/needs';
import { afterAll, describe, expect, test } from 'vitest';
import { topScreen } from '../../cli/src/output/top-screen.ts';
import { ExitCode } from '../../cli/src/exit-code.ts';
import { firstSteps } from '../../cli/src/output/registrar-events.ts';
import { CliProcess, endAll, runCli, startRegistrar } from '@rserpool/testkit/cli-process';

afterAll(endAll);

/** Runs a command in a terminal, where its errors are output too. */
const inTerminal = { within: ['bash', '-c', 'exec script -qec "$*" /dev/null', '-'] };

test('the first steps are those of the README', () => {
  const readme = readFileSync(new URL('../../rserpool/README.md', import.meta.url), 'utf8');
  const programs = Array.from(readme.matchAll(/```js\n(.*?)```/gs), ([, program = '']) => program);
  expect(programs).toHaveLength(2);
  for (const program of programs) expect(firstSteps.replaceAll('\n  ', '\n')).toContain(program);
});

describe.skipIf(lacks(missingLinux('util-linux'), missingProgram('script')))('in a terminal', () => {
  test('a registrar says in sentences who comes and goes', async () => {
    const registrar = new CliProcess(
      // A service outlives its terminal otherwise, and would remain after a failure of this test.
      ['registrar', '--asap', '127.0.0.1:0', '--enrp', '127.0.0.1:0', '--until-stdin-ends'],
      inTerminal,
    );
    const [asap = ''] = /(?:tcp|sctp):\S+(?=;)/.exec(await registrar.line(' ready: ')) ?? [];
    const element = new CliProcess(['serve', 'echo', '--id', '0xe1', '--registrar', asap]);
    await registrar.line('EchoPool: 0x000000e1 joined at sctp/127.0.0.1:');
    element.kill('SIGTERM');
    await registrar.line('EchoPool: 0x000000e1 left (0 servers now)');
    expect(registrar.stdout).not.toContain('info');
    registrar.input('\u0003');
    expect((await registrar.end()).code).toBe(ExitCode.ok);
  });

  test('dump counts in the same words as in a pipe', async () => {
    const { asap, enrp } = await startRegistrar('--id', '0xa1');
    await new CliProcess(['serve', 'echo', '--json', '--registrar', asap]).event('ready');
    const { stdout } = await new CliProcess(['dump', enrp], inTerminal).end();
    for (const text of [stdout, (await runCli(['dump', enrp])).stdout])
      expect(text).toMatch(/^registrar 0x000000a1: 1 pool, 1 server \(1 own\), 0 peers\s/);
  });

  test.each(['q', '\u0003'])('top shows what happens until %j, and cleans up', async (key) => {
    const { asap, enrp } = await startRegistrar();
    const top = new CliProcess(['top', enrp, '--interval', '100ms'], inTerminal);
    await top.line('watches 0 servers');
    const element = new CliProcess(['serve', 'echo', '--id', '0xe1', '--registrar', asap]);
    await top.line('joined EchoPool');
    element.kill('SIGKILL');
    top.input(key);
    const { code, stdout } = await top.end();
    expect(code).toBe(ExitCode.ok);
    expect(stdout.endsWith('\u001b[?25h\u001b[?1049l')).toBe(true);
  });
});

test('without a terminal, top prints what is there, or that no registrar answers', async () => {
  const { enrp } = await startRegistrar('--id', '0xa1');
  const shown = await runCli(['top', enrp]);
  expect(shown).toMatchObject({ code: ExitCode.ok, stderr: '' });
  expect(shown.stdout).toMatch(/^registrars: 1 of 1 +pools: 0 .*\n\nREGISTRAR .*\nR1 0x000000a1 /);
  const silent = await runCli(['top', 'tcp://127.0.0.1:9', '--json']);
  expect(silent.code).toBe(ExitCode.noRegistrar);
  expect(silent.stderr).toContain('no registrar answers: tried tcp://127.0.0.1:9');
});

test('top fits its screen: each pool gets the same room, and shows its busiest servers', () => {
  const element = (pool: string, number: number): ComponentView => ({
    ...{ name: `${pool}${number}`, title: `${pool}${number}`, kind: 'element', state: 'works', verbs: [] },
    ...{ pool, load: number / 10, activity: { type: 'status', text: 'x'.repeat(100) } },
  });
  const numbers = [3, 7, 5, 1, 9, 2];
  const components = ['A', 'B'].flatMap((pool) => numbers.map((number) => element(pool, number)));
  const notes = numbers.map(
    (atMs) => ({ atMs, who: 'A1', event: { type: 'registered', pool: 'A', home: undefined } }) as const,
  );
  const lines = topScreen(
    { nowMs: 9_000, components, notes, totals: [{ of: 'pools', count: 2 }] },
    { columns: 60, rows: 20 },
  );
  expect(lines.length).toBeLessThanOrEqual(20);
  expect(Math.max(...lines.map((line) => line.length))).toBe(60);
  const shown = lines.flatMap((line) => /^ +([AB]\d)/.exec(line)?.[1] ?? []);
  expect(shown).toEqual(['A9', 'A7', 'A5', 'B9', 'B7', 'B5']);
});

test('top prints the same table in a pipe as in a wide terminal', () => {
  const about = { host: 'web', version: '', labels: '', owner: '', certificateExpiry: '', isDrained: false };
  const element: ComponentView = {
    ...{ name: 'a', title: 'a', kind: 'element', pool: 'P', state: 'works', verbs: [] },
    activity: { type: 'status', text: '' },
    server: {
      ...about,
      state: 'serving',
      stateText: 'serving',
      reason: '',
      errors: '0 %',
      latency: '3 ms',
      sessions: 2,
    },
  };
  const view = { nowMs: 0, components: [element], notes: [], totals: [] };
  const printed = topScreen(view, { columns: Infinity, rows: Infinity });
  expect(printed.join()).toMatch(/POOL +SERVER +ERRORS +LATENCY +SESSIONS +HOST +STATE/);
  expect(topScreen(view, { columns: 80, rows: 24 })).toEqual(printed);
});

test('top shows a sick server before many drained ones, and all totals, on a small screen', () => {
  const about = { host: 'web', version: '', labels: '', owner: '', certificateExpiry: '', isDrained: false };
  const element = (name: string, state: 'sick' | 'drained'): ComponentView => ({
    ...{ name, title: name, kind: 'element', pool: 'P', state: 'works', verbs: [] },
    activity: { type: 'status', text: '' },
    server: { ...about, state, stateText: state, reason: `why ${name}` },
  });
  const unfit = [
    ...Array.from({ length: 99 }, (_, index) => element(`d${index}`, 'drained')),
    element('s', 'sick'),
  ];
  const totals = [
    { of: 'first-expiry', text: '2030-01-01T00:00:00Z' },
    { of: 'registrars', count: 2, working: 1 },
  ] as const;
  const screen = topScreen(
    { nowMs: 0, components: [], unfit, notes: [], totals },
    { columns: 60, rows: 20 },
  ).join('\n');
  expect(screen).toMatch(/^first certificate expiry: 2030\S+\nregistrars: 1 of 2\n/);
  expect(screen).toMatch(/REASON\nP +s +web +sick +why s\n/);
  expect(screen).toContain('and 96 more');
});
