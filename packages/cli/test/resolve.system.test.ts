import { poolHandle } from '@rserpool/wire';
import { Registrar, type RegistrarOptions, silent } from 'rserpool';
import { expect, onTestFinished, test } from 'vitest';
import { runHere } from './run-here.ts';

async function resolveAll(size: number, options: RegistrarOptions = {}) {
  const addresses = { asap: '127.0.0.1:0', enrp: '127.0.0.1:0' };
  const registrar = await Registrar.start({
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
    expect(await resolveAll(size)).toEqual({ lines, stderr: '' });
  },
);

test.each([
  { size: 1_025, options: {}, printed: 1_024, advice: 'split the pool' },
  {
    size: 9,
    options: { limits: { resolutionItems: 4 } },
    printed: 4,
    advice: 'resolutionItems',
  },
])(
  'resolve --all warns when it prints $printed of $size servers',
  async ({ size, options, printed, advice }) => {
    const { lines, stderr } = await resolveAll(size, options);
    expect(lines).toHaveLength(printed);
    expect(stderr).toContain('server list truncated');
    expect(stderr).toContain(advice);
  },
);
