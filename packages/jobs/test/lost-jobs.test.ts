import { VirtualClock } from '@rserpool/virtual-network';
import { expect, test } from 'vitest';
import { JobQueue } from '../src/engine/job-queue.ts';
import type { Job, Outcome } from '../src/engine/job-queue.ts';

const stepMs = 250;
const hourMs = 3_600_000;

interface Settings {
  readonly machines: number;
  readonly slots: number;
  readonly jobs: number;
  /** How long a job takes, and a poisonous one until it kills its machine. */
  readonly jobMs: readonly [min: number, max: number];
  /** The numbers of the jobs that kill their machines. */
  readonly poison?: readonly number[];
  /** Until a new machine replaces a lost one. Default: never. */
  readonly restartMs?: number;
}

/** A run in virtual time. */
class World {
  readonly clock: VirtualClock;
  /** The running jobs of each machine, with their ends. */
  readonly machines = new Map<number, Map<Job, number>>();
  readonly failed: number[] = [];
  /** By the job's number. */
  readonly losses = new Map<number, number>();
  readonly queue: JobQueue;
  fewestMachines = Infinity;
  readonly #settings: Settings;
  readonly #random;
  #lastId = 0;

  constructor(seed: number, settings: Settings) {
    this.clock = new VirtualClock(seed);
    this.#random = this.clock.randomStream('world');
    this.#settings = settings;
    const jobs = Array.from({ length: settings.jobs }, (_, seq) => ({
      seq,
      values: [],
      names: [],
      command: '',
      inputs: [],
      returns: [],
    }));
    const working = (): number[] => [...this.machines.keys()];
    const surroundings = { nowMs: () => this.clock.nowMs, random: () => this.#random.nextBetween(0, 1) };
    this.queue = new JobQueue(jobs, { retries: 1 }, { working, usable: working, ...surroundings });
    for (let count = 0; count < settings.machines; count++) this.#addMachine();
  }

  /** Until the run is done, at most. */
  run(durationMs: number, intervalMs = stepMs): this {
    for (const endMs = this.clock.nowMs + durationMs; this.clock.nowMs < endMs && !this.queue.isDone;) {
      for (const id of [...this.machines.keys()]) this.#work(id);
      for (const job of this.queue.takeStranded()) this.#end(job, 'gave-up', 0);
      this.clock.runFor(intervalMs);
    }
    return this;
  }

  remove(id: number, outcome: 'lost' | 'returned'): void {
    const jobs = [...(this.machines.get(id)?.keys() ?? [])];
    this.machines.delete(id);
    this.fewestMachines = Math.min(this.fewestMachines, this.machines.size);
    for (const job of jobs) {
      if (outcome === 'lost') this.losses.set(job.seq, (this.losses.get(job.seq) ?? 0) + 1);
      this.#end(job, outcome, id);
    }
    const { restartMs } = this.#settings;
    if (restartMs !== undefined) this.clock.setTimer(restartMs, () => this.#addMachine());
  }

  #addMachine(): void {
    this.machines.set(++this.#lastId, new Map());
  }

  #work(id: number): void {
    const { slots, jobMs, poison = [] } = this.#settings;
    const running = this.machines.get(id) ?? new Map<Job, number>();
    for (const [job, endMs] of running) {
      if (endMs > this.clock.nowMs) continue;
      if (poison.includes(job.seq)) {
        this.remove(id, 'lost');
        return;
      }
      running.delete(job);
      this.#end(job, 'succeeded', id);
    }
    while (running.size < slots) {
      const job = this.queue.next(id);
      if (job === undefined) break;
      running.set(job, this.clock.nowMs + this.#random.nextBetween(...jobMs));
    }
  }

  #end(job: Job, outcome: Outcome, machine: number): void {
    const verdict = this.queue.ended(job, outcome, { machine, isSuspect: false, wasCutShort: true });
    if (verdict === 'given-up') this.failed.push(job.seq);
  }
}

test('a job that kills its machines leaves one, takes no neighbour along, and ends', () => {
  for (let seed = 1; seed <= 60; seed++) {
    const restart = [{}, { restartMs: 1_000 }, { restartMs: 40_000 }][seed % 3];
    const settings = { machines: 3 + (seed % 4), slots: 1 + (seed % 5), jobs: 40, poison: [seed % 40] };
    const world = new World(seed, { ...settings, jobMs: [100, 30_000], ...restart }).run(hourMs);
    const { queue, failed, fewestMachines, losses } = world;
    expect([seed, queue.isDone, failed, fewestMachines > 0]).toEqual([seed, true, settings.poison, true]);
    for (const [seq, count] of losses) expect(count).toBeLessThanOrEqual(seq === seed % 40 ? 5 : 1);
  }
});

test.each([
  [{ restartMs: 1_000 }, 5],
  [{}, 2],
])('with %o it costs %i of three machines', (restart, count) => {
  const world = new World(1, { machines: 3, slots: 1, jobs: 1, jobMs: [100, 100], poison: [0], ...restart });
  expect(world.run(60_000).failed).toEqual([0]);
  expect(world.losses.get(0)).toBe(count);
});

test('in a pool of two, all other jobs finish before a lost one gets the last machine', () => {
  const world = new World(1, { machines: 2, slots: 1, jobs: 20, jobMs: [100, 900], poison: [0] });
  expect(world.run(60_000).queue.counts.succeeded).toBe(19);
});

test('a job that has lost two machines waits for a busy one for as long as that takes', () => {
  const world = new World(1, { machines: 4, slots: 1, jobs: 3, jobMs: [60_000, 60_000] });
  world.run(1_000).remove(1, 'lost');
  world.run(1_000).remove(4, 'lost');
  expect([world.losses.get(0), world.run(hourMs).queue.counts.succeeded]).toEqual([2, 3]);
});

test('a job runs on a machine that has started between its two losses', () => {
  const world = new World(1, { machines: 2, slots: 1, jobs: 1, jobMs: [5_000, 5_000], restartMs: 2_000 });
  world.run(1_000).remove(1, 'lost');
  world.run(3_000).remove(2, 'lost');
  world.run(2_000).machines.delete(4);
  expect([world.losses.get(0), world.run(60_000).queue.counts.succeeded]).toEqual([2, 1]);
});

test('no job fails while spot machines are preempted for hours, and some vanish', () => {
  const world = new World(1, {
    machines: 4,
    slots: 2,
    jobs: 16,
    jobMs: [hourMs, hourMs],
    restartMs: 120_000,
  });
  let preemptions = 0;
  while (!world.run(preemptions < 40 ? hourMs / 6 : hourMs, 10_000).queue.isDone) {
    const [oldest = 0] = world.machines.keys();
    world.remove(oldest, ++preemptions % 13 === 0 ? 'lost' : 'returned');
  }
  expect([preemptions > 40, world.failed]).toEqual([true, []]);
});
