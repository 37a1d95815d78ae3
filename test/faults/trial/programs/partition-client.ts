// The client of the partition test. It sets no option, so every timeout has its default. It judges nothing, and only reports.
import { setTimeout as sleep } from 'node:timers/promises';
import { PoolUser } from 'rserpool';
import { connect } from 'rserpool/rpc';
import { nowMs } from '../events.ts';
import type { Operation, Reply, Workload } from '../partitions/operations.ts';
import type { Ledger, echo } from './partition-server.ts';

const updatePauseMs = 250;
const sessionPauseMs = 1_000;

interface Session {
  add(update: number): Promise<Reply>;
  close?(): Promise<unknown>;
}

/**
 * Runs sessions one after the other, for ever. An endless one is never replaced, so one that the library gives up shows as an outage.
 * @param updateCount of each session
 */
async function run(
  workload: Workload,
  updateCount: number,
  open: () => Promise<Session> | Session,
): Promise<never> {
  for (let number = 1; ; number++) {
    let session: Session | undefined;
    for (let update = 1; update <= updateCount; update++) {
      const begun = { workload, session: number, update, fromMs: nowMs() };
      try {
        session ??= await open();
        print({ ...begun, reply: await session.add(update), toMs: nowMs() });
      } catch (error) {
        print({ ...begun, error: String(error), toMs: nowMs() });
      }
      await sleep(updatePauseMs);
    }
    void session?.close?.(); // with a silent server, that takes its timeout
    if (updateCount > 1) await sleep(sessionPauseMs);
  }
}

function print(operation: Operation): void {
  process.stdout.write(`${JSON.stringify({ event: 'operation', ...operation })}\n`);
}

async function openMessages(user: PoolUser): Promise<Session> {
  const session = await user.openSession('messages', { commits: false });
  return {
    add: async (update) => JSON.parse((await session.request(String(update))).text()) as Reply,
    close: () => session.close(),
  };
}

async function openWithNewUser(): Promise<Session> {
  const user = new PoolUser();
  try {
    return { ...(await openMessages(user)), close: () => user.close() };
  } catch (error) {
    void user.close();
    throw error;
  }
}

function openLedger(): Session {
  const ledgers = connect<typeof Ledger>('ledgers');
  const ledger = ledgers.session();
  return { add: (update) => ledger.add(update), close: () => ledgers.close() };
}

const user = new PoolUser();
const echoes = connect<typeof echo>('echoes');
await Promise.all([
  run('long session', Infinity, () => openMessages(user)),
  run('new sessions', 2, () => openMessages(user)),
  run('new users', 2, openWithNewUser),
  run('long object', Infinity, openLedger),
  run('stateless calls', 1, () => ({ add: (update) => echoes.add(update) })),
  run('new connects', 2, openLedger),
]);
