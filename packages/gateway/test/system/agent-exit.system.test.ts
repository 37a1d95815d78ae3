import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { poolOf } from '../pools.ts';

test.each([
  ['PoolAgent', 'new PoolAgent(options)', 'destroy'],
  ['poolConnector', 'poolConnector(options)', 'close'],
])('an idle %s keeps the process alive until it is closed', async (_name, create, close) => {
  const { client } = await poolOf([]);
  // An unreferenced timer fires only if something else keeps the process alive.
  const program = `
    import { PoolAgent, poolConnector } from '@rserpool/gateway/agent';
    const options = { registrars: ${JSON.stringify(client.registrars)}, pools: { 'web.pool': 'Web' } };
    const agent = ${create};
    setTimeout(() => {
      console.log('alive');
      agent.${close}();
    }, 2_000).unref();`;
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', program], {
    cwd: import.meta.dirname,
    timeout: 100_000, // only ends what hangs
  });
  expect(stdout).toBe('alive\n');
});
