import { builtRelease } from '@rserpool/testkit/releases';
import { poolHandle } from '@rserpool/wire';
import { Registrar, type RegistrarOptions, silent } from 'rserpool';
import { expect, onTestFinished, test } from 'vitest';
import { runHere } from './run-here.ts';

/** Like RSPLIB's, the registrar of 0.6.0 lists 128 servers, and does not say whether there are more. */
const older = (await import((await builtRelease('8e584990')).library)) as { Registrar: typeof Registrar };

async function resolveAll(size: number, kind: typeof Registrar, options: RegistrarOptions = {}) {
  const addresses = { asap: '127.0.0.1:0', enrp: '127.0.0.1:0' };
  const registrar = await kind.start({
    ...addresses,
    ...options,
    registrarId: 1,
    transport: 'tcp',
    log: silent,
  });
  onTestFinished(() => registrar.stop());
  for (let port = 1; port <= size; port++)
    registrar.engine.handlespace.register(poolHandle('Web'), {
      elementId: port,
      homeRegistrarId: 1,
      registrationLifeMs: Infinity,
      userTransport: { protocol: 'tcp', use: 'data', addresses: ['127.0.0.1'], port },
      policy: { name: 'round-robin' },
    });
  const flags = ['--registrar', registrar.asapAddress, '--transport', 'tcp', '--timeout', '90s'];
  const { code, stdout, stderr } = await runHere(['resolve', 'Web', '--all', ...flags]);
  expect(code).toBe(0);
  return { lines: stdout.split('\n'), stderr };
}

test.each([3, 128, 1_024])(
  'resolve --all prints all of %d servers, in the order of the policy',
  async (size) => {
    const lines = Array.from({ length: size }, (_, index) => `127.0.0.1:${index + 1}`);
    expect(await resolveAll(size, Registrar)).toEqual({ lines, stderr: '' });
  },
);

test.each([
  { size: 1_025, kind: Registrar, options: {}, printed: 1_024, advice: 'split the pool' },
  {
    size: 9,
    kind: Registrar,
    options: { limits: { resolutionItems: 4 } },
    printed: 4,
    advice: 'resolutionItems',
  },
  { size: 200, kind: older.Registrar, options: {}, printed: 128, advice: 'RSPLIB' },
])(
  'resolve --all warns when it prints $printed of $size servers',
  async ({ size, kind, options, printed, advice }) => {
    const { lines, stderr } = await resolveAll(size, kind, options);
    expect(lines).toHaveLength(printed);
    expect(stderr).toContain('server list truncated');
    expect(stderr).toContain(advice);
  },
);
