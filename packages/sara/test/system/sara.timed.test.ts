import { setTimeout as sleep } from 'node:timers/promises';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import { afterAll, expect, test } from 'vitest';
import { endAll, runCli } from '@rserpool/testkit/cli-process';
import { startPool } from './sipp.ts';

afterAll(endAll);

interface Result {
  readonly lost: number;
  readonly records: readonly {
    readonly failure: string;
    readonly dialledAgain: boolean;
    readonly hasDeadServer: boolean;
  }[];
}

async function demo(...options: readonly string[]): Promise<Result> {
  const { stdout, stderr } = await runCli(['sara', 'demo', '--calls', '4', '--json', ...options]);
  expect(stderr).toBe('');
  return JSON.parse(stdout) as Result;
}

test.each([
  ['killed', []],
  ['killed, phones with TCP', ['--tcp']],
  ['stopped', ['--failure', 'hang']],
])(
  'calls with audio go on when both dispatchers fail in turn: %s',
  async (_failure, options) => {
    const { lost, records } = await demo(...options);
    expect(lost, JSON.stringify(records)).toBe(0);
    expect(records).toHaveLength(3 * 4);
    // The callers of the dead server know it at once, and talk to another one.
    expect(records.filter(({ dialledAgain }) => dialledAgain)).toEqual(
      records.filter(({ hasDeadServer }) => hasDeadServer),
    );
  },
  120_000,
);

test('without a copy of the calls, all of them end', async () => {
  expect(await demo('--without-replication')).toMatchObject({ lost: 4 });
}, 120_000);

const noSipp = lacks(missingProgram('sipp'));
const released = noSipp ? undefined : await builtRelease(lastRelease);

test.skipIf(noSipp).each([
  ['is killed', 'SIGKILL'],
  ['hangs', 'SIGSTOP'],
] as const)('unchanged SIP programs notice nothing when the dispatcher %s', async (_what, signal) => {
  const pool = await startPool();
  const active = pool.dispatcher(1);
  await active.event('active');
  await pool.dispatcher(2).event('standby-ready');
  const calls = pool.call('-r 100 -m 400 -d 1000');
  await sleep(2_500);
  active.kill(signal);
  const [code, text] = await calls.result;
  expect(code, text).toBe(0);
});

test.skipIf(noSipp)(
  'twenty restarts in turn lose no call, the first ones from 1.0.0',
  async () => {
    const pool = await startPool();
    let active = pool.dispatcher(1, released?.command);
    await active.event('active');
    let leaving = pool.dispatcher(2, released?.command);
    await leaving.event('started');
    const calls = pool.call('-r 30 -m 10000 -d 3000');
    await sleep(1_000);
    for (let restart = 0; restart < 20; restart++) {
      leaving.kill('SIGTERM');
      expect((await leaving.end()).code).toBe(0);
      const fresh = pool.dispatcher(restart % 2 === 0 ? 2 : 1);
      await fresh.event('started');
      [leaving, active] = [active, fresh];
    }
    calls.finish();
    const [code, text] = await calls.result;
    expect(code, text).toBe(0);
    expect(Number(/Successful call.*\| +(\d+)/.exec(text)?.[1])).toBeGreaterThan(60);
  },
  300_000,
);

test.skipIf(noSipp)('1.0.0 takes the calls back', async () => {
  const pool = await startPool();
  const active = pool.dispatcher(1);
  await active.event('active');
  const old = pool.dispatcher(2, released?.command);
  await old.event('started');
  const calls = pool.call('-r 50 -m 20 -d 3000');
  await sleep(1_000);
  active.kill('SIGTERM');
  expect(await old.event('active')).toMatchObject({ calls: 20 });
  const [code, text] = await calls.result;
  expect(code, text).toBe(0);
});
