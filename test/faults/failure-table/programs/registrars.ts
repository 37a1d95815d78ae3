// For each line of input, it counts the lookups of one window.
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { Registrar, silent } from 'rserpool';
import { windowMs } from '../../../../packages/testkit/src/failure-table/judge.ts';
import { kinds, registrarOf } from './pools.ts';

const registrars = await Promise.all(
  kinds.map((kind) => Registrar.start({ asap: registrarOf(kind), enrp: '127.0.0.1:0', log: silent })),
);
const counts = (): number[] => registrars.map(({ state }) => state.statistics.resolutions);
console.log(JSON.stringify({ event: 'ready' }));
for await (const event of createInterface({ input: process.stdin })) {
  const before = counts();
  await sleep(windowMs);
  console.log(
    JSON.stringify({ event, lookups: counts().map((count, index) => count - (before[index] ?? 0)) }),
  );
}
