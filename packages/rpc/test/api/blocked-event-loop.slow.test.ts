// The remedy that docs/operations/troubleshooting.md prints for a server that blocks its event loop.
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { blocksOf, readPage } from '../../../../test/product/manual/page-blocks.ts';
import { startRegistrar } from '../../../pool/test/world.ts';
import { PoolUser } from '@rserpool/pool';
import { connect, silent } from '../../src/index.ts';
import type { ConnectOptions } from '../../src/index.ts';
import { TestProcess } from '../process.ts';

const page = readPage('docs/operations/troubleshooting.md');
const printed = blocksOf(page).find(({ code }) => code.includes("connect('reports'"))?.code ?? '';
const remedy = structuredClone(
  runInNewContext(`${printed}; reports`, { connect: (_: string, options: object) => options }),
) as Required<Pick<ConnectOptions, 'silenceTimeoutMs' | 'timing' | 'timeoutMs'>>;
const allowedBlockMs = 1_000 * Number(/allow blocks of (\d+) s/.exec(page)?.[1]);

async function poolOf(blockMs: number) {
  const registrar = await startRegistrar({ timers: {} });
  const registrars = [registrar.asapAddress];
  const servers = [1, 2].map(
    () => new TestProcess('blocking-server', { registrars, blockMs, asapIn: 'worker' }),
  );
  await Promise.all(servers.map((server) => server.report()));
  return { registrar, network: { registrars, log: silent } };
}

test('with the printed options, a call runs once, and its server stays registered', async () => {
  const { registrar, network } = await poolOf(allowedBlockMs);
  await using reports = connect<{ render(): number }>('reports', { ...network, ...remedy });
  let fewestServers = Infinity;
  const counting = setInterval(
    () => (fewestServers = Math.min(fewestServers, registrar.servers.length)),
    100,
  );
  const attempt = await reports.render().finally(() => clearInterval(counting));
  expect([attempt, fewestServers]).toEqual([1, 4]);
});

test("a message session needs only the printed 'timing'", async () => {
  const { network } = await poolOf(allowedBlockMs);
  await using user = new PoolUser({ ...network, timing: remedy.timing });
  const session = await user.openSession('messages', { commits: false });
  const failovers: unknown[] = [];
  session.on('failover', (event) => failovers.push(event));
  const reply = await session.request('report', { timeoutMs: remedy.timeoutMs });
  expect([reply.text(), failovers]).toEqual(['report', []]);
});

test.each(['timing', 'silenceTimeoutMs'] as const)('a call runs twice without %s', async (omitted) => {
  const { network } = await poolOf(allowedBlockMs);
  await using reports = connect<{ render(): number }>('reports', {
    ...network,
    ...remedy,
    [omitted]: undefined,
  });
  expect(await reports.render()).toBe(2);
});
