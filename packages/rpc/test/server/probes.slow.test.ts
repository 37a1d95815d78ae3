import { freePorts } from '@rserpool/testkit';
import { expect, test } from 'vitest';
import { TestProcess } from '../process.ts';
import { startRegistrar } from '../../../pool/test/world.ts';

const waiting = { timeout: 30_000 };

async function readiness(probes: string): Promise<string> {
  return (await fetch(`http://${probes}/readyz`)).text();
}

test('a server with probes waits for its registrar longer than one without, and ends on SIGTERM meanwhile', async () => {
  const [asap = '', probes = '', otherProbes = ''] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const registrars = [asap];
  const patient = new TestProcess('order-server', { registrars, probes });
  const terminated = new TestProcess('order-server', { registrars, probes: otherProbes });
  for (const address of [probes, otherProbes])
    await expect.poll(() => readiness(address), waiting).toBe('joining\n');
  expect(await new TestProcess('order-server', { registrars }).ended).toBe(1);

  terminated.kill('SIGTERM');
  expect(await terminated.ended).toBe('SIGTERM');
  await startRegistrar({ asap, timers: {} });
  await patient.report();
  expect(await readiness(probes)).toBe('serving\n');
});
