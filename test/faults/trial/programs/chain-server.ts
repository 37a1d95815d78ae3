// Serves sessions with commits.
import { PoolElement } from 'rserpool';
import type { PoolElementOptions } from 'rserpool';
import { report } from '../events.ts';
import { chainPool, serveChain } from '../traffic/chain-service.ts';
import { patienceMs } from '../traffic/examiner.ts';
import { rowPool, serveRows } from '../traffic/row-service.ts';
import { printLog, workReporter } from './observed.ts';

const [onChainWork, onRowWork] = [workReporter(chainPool), workReporter(rowPool)];
const common = {
  commits: true,
  log: printLog,
  timeoutMs: patienceMs, // all registrars may be down
};
// Only one pool is resumable, so that the other still has the guard against replays.
const pools: readonly PoolElementOptions[] = [
  { pool: chainPool, serve: (session) => serveChain(session, onChainWork) },
  { pool: rowPool, resumable: true, serve: (session) => serveRows(session, onRowWork) },
];
await Promise.all(
  pools.map(async (options) => {
    const element = await PoolElement.register({ ...common, ...options });
    report({ event: 'joined', pool: options.pool, elementId: element.id });
  }),
);
