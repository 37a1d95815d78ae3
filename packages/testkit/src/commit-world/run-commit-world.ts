import { PoolWorld } from '@rserpool/virtual-network';
import type { CallWorldOptions } from '../call-world/run-call-world.ts';
import { ServerFaults, elements, registrars, startRegistrars, users } from '../call-world/server-faults.ts';
import { Draw } from '../mixed-world/draw.ts';
import { ChainClient, chainPool } from './chain-client.ts';
import type { ClientKind } from './chain-client.ts';
import { chainService } from './chain-service.ts';
import { noCommitCounts } from './chain.ts';
import type { CommitCounts } from './chain.ts';
import { runLongJobWorld } from './long-job-world.ts';
import type { LongJobCounts } from './long-job-world.ts';
import { runPoisonWorld } from './poison-world.ts';
import type { PoisonCounts } from './poison-world.ts';
import type { SourceCounts } from './source-counts.ts';
import type { StreamCounts } from './stream.ts';

export interface CommitWorldResult {
  readonly counts: CommitCounts &
    SourceCounts &
    StreamCounts &
    PoisonCounts &
    LongJobCounts & { readonly events: number };
  /** The same for two runs that were alike. */
  readonly digest: string;
}

/** Without faults, every session must end in this time. */
const settlingMs = 120_000;

const keyDeliveries = ['restart', 'reload', 'reload-same-id'] as const;

/**
 * Sessions with commits, under the faults of the call worlds. Each final state must include every message once and in order, except those
 * that the client was told are not committed. A second world then has tokens, batches and key rotations, a
 * third has checkpoints and derived states, a fourth has a session that crashes its servers, and a fifth has long jobs under the
 * papers' failure model. Every fourth seed uses our own SCTP,
 * with packet loss.
 * @throws WorldViolation when a promise is broken
 */
export async function runCommitWorld(
  seed: number,
  { seconds = 40, observer }: CallWorldOptions = {},
): Promise<CommitWorldResult> {
  const chains = newWorld(seed, observer);
  const run = new CommitWorld(chains);
  run.disturb(seconds * 1_000);
  run.settle();
  run.upgrade();

  const { runSourceWorld } = await import('./source-world.ts'); // it needs the library, which takes time to load
  const sources = newWorld(seed, observer);
  const delivery = keyDeliveries[seed % keyDeliveries.length] ?? 'reload';
  const sourceCounts = await runSourceWorld(sources, delivery, seconds * 1_000);

  const { runStreamWorld } = await import('./stream-world.ts');
  const streams = newWorld(seed, observer);
  const streamCounts = runStreamWorld(streams, seconds * 500);
  const poisoned = newWorld(seed, observer);
  const poisonCounts = runPoisonWorld(poisoned);
  const longJobs = newWorld(seed, observer);
  const longJobCounts = runLongJobWorld(longJobs);
  const clocks = [chains, sources, streams, poisoned, longJobs].map(({ clock }) => clock);
  const events = clocks.reduce((sum, { eventsRun }) => sum + eventsRun, 0);
  const counts = {
    ...run.counts,
    ...sourceCounts,
    ...streamCounts,
    ...poisonCounts,
    ...longJobCounts,
    events,
  };
  return { counts, digest: JSON.stringify([counts, ...clocks.map(({ nowMs }) => nowMs)]) };
}

export function newWorld(seed: number, observer?: CallWorldOptions['observer']): PoolWorld {
  const overSctp = seed % 4 === 0;
  const world = new PoolWorld({
    seed,
    fidelity: overSctp ? 'rfc' : 'typed',
    network: { failureDetectionMs: 2_500, connectTimeoutMs: 800, quality: { loss: overSctp ? 0.01 : 0 } },
  });
  if (observer !== undefined) world.observers.push(observer(world));
  return world;
}

class CommitWorld {
  readonly counts: CommitCounts = { ...noCommitCounts };
  readonly #world: PoolWorld;
  readonly #draw: Draw;
  readonly #faults: ServerFaults;
  readonly #clients = new Set<ChainClient>();

  constructor(world: PoolWorld) {
    this.#world = world;
    this.#draw = new Draw(world.clock.randomStream('commits'));
    this.#faults = new ServerFaults(world, this.#draw, (name) => this.#startElement(name));
    startRegistrars(world);
    for (const name of elements) this.#startElement(name);
    world.clock.runFor(1_000);
    for (const name of users) world.startUser(name, { registrars });
  }

  disturb(forMs: number): void {
    const { clock } = this.#world;
    const endMs = clock.nowMs + forMs;
    this.#openSessions('patient', endMs);
    this.#openSessions('impatient', endMs);
    this.#faults.strikeWhile(() => clock.nowMs < endMs);
    clock.runFor(forMs);
  }

  settle(): void {
    this.#world.clock.runFor(2_000); // the last drain ends
    for (const name of elements) this.#faults.heal(name);
    this.#awaitSessions();
    this.#world.clock.runFor(30_000); // all servers register again, and the queues of slow links empty
  }

  /** One server after the other drains. That is no failure, and no message runs twice. */
  upgrade(): void {
    const { clock } = this.#world;
    const repeated = (): number => this.counts.processed - this.counts.committed;
    const before = repeated();
    for (const element of this.#world.elements()) {
      this.#openSessions('calm', clock.nowMs);
      clock.runFor(this.#draw.between(0, 500));
      element.drain();
      this.#awaitSessions();
      this.#world.kill(element.name);
      this.#startElement(element.name);
      clock.runFor(1_000);
    }
    if (repeated() !== before)
      this.#world.violation('drains-repeat-nothing', `${repeated() - before} messages ran again`);
  }

  /** Each user opens a session, and until `endMs` replaces it when it has ended. */
  #openSessions(kind: ClientKind, endMs: number, among = this.#world.users()): void {
    for (const user of among) {
      const onEnd = (): void => {
        this.#clients.delete(client);
        if (this.#world.clock.nowMs < endMs) this.#openSessions(kind, endMs, [user]);
      };
      const client = new ChainClient(user, { kind, draw: this.#draw, counts: this.counts, onEnd });
      this.#clients.add(client);
    }
  }

  #awaitSessions(): void {
    this.#world.clock.runUntil(() => this.#clients.size === 0, settlingMs);
    const [stuck] = this.#clients;
    stuck?.violation('sessions-end', `it is still open after ${settlingMs} ms without faults`);
  }

  #startElement(name: string): void {
    if (this.#world.process(name) !== undefined) return;
    this.#world.startElement(name, {
      pool: chainPool,
      registrars,
      elementId: 101 + elements.findIndex((element) => element === name),
      reregistrationIntervalMs: 5_000,
      service: (context) => chainService(context, this.counts),
    });
  }
}
