// Runs the long job of the manual as it is printed there.
import { readFileSync } from 'node:fs';
import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import type { ServedSession } from '../src/index.ts';
import { startCommitPool } from './commit-pool.ts';

const page = readFileSync(new URL('../../../docs/rserpool/messages.md', import.meta.url), 'utf8');
const [, server = '', client = ''] = /## Long jobs.*?\/\/ server:(.*?)\/\/ client:(.*?)```/s.exec(page) ?? [];

function run(code: string, scope: object): Promise<unknown> {
  // oxlint-disable-next-line typescript/no-implied-eval -- the code is that of the manual
  const program = new Function(...Object.keys(scope), `return (async () => { ${code} })()`);
  return (program as (...values: unknown[]) => Promise<unknown>)(...(Object.values(scope) as unknown[]));
}

test.each([
  ['crash', 61],
  ['close', 60],
])('the job continues from its checkpoint after a %s', async (ending, renderCount) => {
  const scenes: number[] = [];
  const printed: string[] = [];
  const render = async (_film: string, scene: number): Promise<void> => {
    scenes.push(scene);
    if (scenes.length !== 26) return;
    const [served = expect.fail()] = pool.element.sessions;
    await until(() => cookies === 26); // the request's commit, and 25 checkpoints
    await pool.addServer({ serve });
    if (ending === 'crash') await pool.element.abort();
    else void served.close();
  };
  const serve = (await run(`${server}; return serve;`, { render })) as (
    session: ServedSession,
  ) => Promise<void>;
  const pool = await startCommitPool({ serve });
  let cookies = 0;
  const user = { openSession: async () => (await pool.open()).on('cookie', () => cookies++) };
  await run(client, { user, console: { log: (text: string) => printed.push(text) } });
  expect([printed, new Set(scenes).size, scenes.length]).toEqual([['holiday is done'], 60, renderCount]);
});

test('a step that throws ends the job, and the client gets the reason', async () => {
  let renderCount = 0;
  const render = (): Promise<void> => Promise.reject(new Error(`failure ${++renderCount}`));
  const console = { error: () => undefined };
  const serve = (await run(`${server}; return serve;`, { render, console })) as (
    session: ServedSession,
  ) => Promise<void>;
  const pool = await startCommitPool({ serve });
  const result = run(client, { user: { openSession: () => pool.open() } });
  await expect(result).rejects.toMatchObject({ code: 'session-failed', failure: { code: 'render-failed' } });
  expect(renderCount).toBe(1);
});
