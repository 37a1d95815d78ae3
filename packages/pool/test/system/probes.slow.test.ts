import { freePorts } from '@rserpool/testkit';
import { CliProcess, endAll } from '@rserpool/testkit/cli-process';
import { afterEach, expect, test, vi } from 'vitest';

afterEach(async () => {
  vi.unstubAllEnvs();
  await endAll();
});

test('RSERPOOL_HTTP stays the variable of the registrar, and servers have their own', async () => {
  const port = String(await freePorts(1));
  vi.stubEnv('RSERPOOL_HTTP', `:${port}`);
  const registrar = new CliProcess(['registrar', '--json', '--asap', '127.0.0.1:0', '--enrp', '127.0.0.1:0']);
  const { http, asap } = await registrar.event('ready');
  expect(http).toBe(`127.0.0.1:${port}`);

  const serve = ['serve', 'echo', '--json', '--registrar', String(asap)];
  const without = new CliProcess(serve);
  expect(await without.event('ready')).not.toHaveProperty('probes');
  expect(without.stderr).not.toContain('probes');

  vi.stubEnv('RSERPOOL_PROBES', '127.0.0.1:0');
  const { probes } = await new CliProcess(serve).event('ready');
  expect(await (await fetch(`http://${String(probes)}/readyz`)).text()).toBe('serving\n');
});
