// Runs the long job of the manual as it is printed there.
import { readFileSync } from 'node:fs';
import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import type { ApplicationMessage, ServedSession } from '../src/index.ts';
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
])(
  'the job continues from its checkpoint after a %s, and each result is read once',
  async (ending, renderCount) => {
    const rendered: number[] = [];
    const stored: string[] = [];
    const render = async (film: string, scene: number): Promise<string> => {
      if (rendered.push(scene) === 26) {
        const [served = expect.fail()] = pool.element.sessions;
        await until(() => stored.length === 25);
        await pool.addServer({ serve });
        if (ending === 'crash') await pool.element.abort();
        else void served.close();
      }
      return `${film} ${scene}`;
    };
    const serve = (await run(`${server}; return serve;`, { render })) as (
      session: ServedSession,
    ) => Promise<void>;
    const pool = await startCommitPool({ serve });
    const store = (picture: ApplicationMessage): number => stored.push(picture.text());
    await run(client, { user: { openSession: () => pool.open() }, store });
    expect(stored).toEqual(Array.from({ length: 60 }, (_, scene) => `holiday ${scene}`));
    expect(rendered).toHaveLength(renderCount);
  },
);
