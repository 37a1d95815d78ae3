import { VirtualProcesses } from '../virtual-processes.ts';
import { Registrar, silent } from '@rserpool/pool';
import { Books } from './books.ts';
import { processOptions } from './deployment.ts';
import { JobWorld } from './job-world.ts';
import { WalletWorld } from './wallets/wallet-world.ts';

export interface NamedWorldResult {
  readonly counts: Readonly<Record<string, number>>;
  /** The same for two runs that were alike. */
  readonly digest: string;
}

/**
 * Node clients and pages share named sessions, through the public API. Servers, holders and pages die, freeze and shut down, connections
 * break, and the store fails. An odd seed gives a {@link JobWorld}, and an even one a {@link WalletWorld}.
 * @param seconds virtual time with faults
 * @param print for a trace
 * @throws WorldViolation when a promise is broken
 */
export async function runNamedWorld(
  seed: number,
  seconds: number,
  print?: (line: string) => void,
): Promise<NamedWorldResult> {
  const processes = new VirtualProcesses(seed);
  const registrar = await processes.start(({ address }) =>
    Registrar.start({
      ...processOptions,
      log: silent,
      asap: `${address}:3863`,
      enrp: `${address}:9901`,
      insecure: true,
    }),
  );
  const books = new Books(processes, print);
  const world = new (seed % 2 === 0 ? WalletWorld : JobWorld)(books, registrar.asapAddress);
  await world.run(seconds * 1_000);
  const counts = { ...books.counts, events: processes.clock.eventsRun };
  return { counts, digest: JSON.stringify([counts, books.nowMs]) };
}
