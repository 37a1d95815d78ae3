import { setTimeout } from 'node:timers/promises';
import { machineTimeMs } from './delayed-datagrams.ts';
import { LatenessBudget } from './lateness-budget.ts';
import { phases, regions, workloadOf } from './setup.ts';
import type { Timetable } from './setup.ts';
import { SiteProcess } from './site-process.ts';
import type { MeasuredRequest } from './site.ts';

export interface MeasureOptions {
  readonly timetable: Timetable;
  readonly seed: number;
  /** Of the mean by which packets arrive later than planned, in each phase. */
  readonly maxLatenessMs: number;
  readonly signal: AbortSignal;
  /** The warm-up or a phase begins. */
  readonly onPeriod: (name: string, atMs: number) => void;
}

export interface Measurement {
  readonly requests: readonly MeasuredRequest[];
  /** The mean of each phase. */
  readonly latenessMs: readonly number[];
}

/** A run whose figures would be wrong. */
export class MeasurementError extends Error {
  override readonly name = 'MeasurementError';
  /** `disturbed`: the machine was busy. */
  readonly reason: 'disturbed' | 'failed';

  constructor(reason: MeasurementError['reason'], message: string) {
    super(message);
    this.reason = reason;
  }
}

const [europe, america, asia] = [0, 1, 2];
const failingElements = 2;
/** For anything that a site is asked to do, but for its requests. */
const patienceMs = 60_000;
const lookEveryMs = 1_000;
/** A process that stands still for this many times the allowed lateness spoils a phase. Its few packets would vanish in the mean. */
const stallFactor = 250;

/**
 * Runs the five phases on real sockets. No process is left when it settles.
 * @throws MeasurementError as soon as it is known; the reason of the signal
 */
export async function measure(options: MeasureOptions): Promise<Measurement> {
  const run = new Run(options);
  try {
    return await run.measure();
  } finally {
    await run.end();
  }
}

class Run {
  readonly #options: MeasureOptions;
  readonly #sites: SiteProcess[] = [];
  readonly #failure = new AbortController();
  readonly #signal: AbortSignal;
  readonly #aborted: Promise<never>;
  #startedAtMs = 0;

  constructor(options: MeasureOptions) {
    options.signal.throwIfAborted();
    this.#options = options;
    this.#signal = AbortSignal.any([options.signal, this.#failure.signal]);
    this.#aborted = new Promise((_, reject) => {
      this.#signal.addEventListener('abort', () => reject(this.#signal.reason as Error));
    });
  }

  async measure(): Promise<Measurement> {
    const { timetable, seed, maxLatenessMs } = this.#options;
    // Only what starts or stops on the way has its own process. All start now, because a start takes the processor.
    const homes = regions.map((_, region) => this.#site(region));
    const [failing, repaired] = [this.#site(asia), this.#site(asia)];
    const spares = [this.#site(europe), this.#site(america)];
    const registrars = await this.#within('the start of the registrars', startRegistrars(homes));
    const serve = (site: SiteProcess, region: number, count: number): Promise<void> =>
      site.call('startElements', registrars[region] ?? '', count);
    const starting = homes.map(async (home, region) => {
      await serve(home, region, region === asia ? 5 - failingElements : 5);
      await home.call('startUsers', registrars[region] ?? '', workloadOf(region, timetable, seed), 15);
    });
    await this.#within('the start', Promise.all([...starting, serve(failing, asia, failingElements)]));
    await this.#within('the start', Promise.all(this.#sites.map((site) => site.call('takeLateness'))));

    const changes: readonly (() => Promise<unknown>)[] = [
      () => Promise.resolve(),
      () => failing.kill(),
      () => Promise.all(spares.map((spare, region) => serve(spare, region, 1))),
      () => serve(repaired, asia, failingElements),
      () => Promise.all(spares.map((spare) => spare.call('drainElements'))),
    ];
    this.#startedAtMs = machineTimeMs();
    const requests = Promise.all(homes.map((home) => home.call('runUsers', this.#startedAtMs)));
    await this.#watch('Warm-up', 0, timetable.warmUpMs, 2 * maxLatenessMs); // code is still being compiled
    const latenessMs: number[] = [];
    for (const [index, { name, elements }] of phases.entries()) {
      const change = changes[index]?.();
      latenessMs.push(await this.#watch(name, timetable.startMs(index), timetable.phaseMs, maxLatenessMs));
      await this.#within(`the change to "${name}"`, Promise.resolve(change));
      await this.#within(`the elements of "${name}"`, untilListed(homes, elements, this.#signal));
    }
    return { requests: (await this.#within('the last requests', requests)).flat(), latenessMs };
  }

  async end(): Promise<void> {
    await Promise.all(this.#sites.map((site) => site.kill()));
  }

  #site(region: number): SiteProcess {
    const site = new SiteProcess(region, (text) => this.#failure.abort(new MeasurementError('failed', text)));
    this.#sites.push(site);
    return site;
  }

  /** Lets a period pass. @returns the mean lateness of its packets */
  async #watch(name: string, fromMs: number, lengthMs: number, maxLatenessMs: number): Promise<number> {
    const passedMs = (): number => machineTimeMs() - this.#startedAtMs - fromMs;
    const refuse = (cause: string): MeasurementError =>
      new MeasurementError('disturbed', `the machine is too busy: in "${name}", ${cause}`);
    // The sites go on while this process is suspended, and would measure one phase for another.
    if (passedMs() > 1_000 * maxLatenessMs) throw refuse(`the change came ${Math.round(passedMs())} ms late`);
    this.#options.onPeriod(name, fromMs);
    const budget = new LatenessBudget(maxLatenessMs, lengthMs);
    do {
      await this.#within('a timer', setTimeout(Math.max(0, Math.min(lookEveryMs, lengthMs - passedMs()))));
      const askedAtMs = machineTimeMs();
      const asked = this.#sites.filter(({ isKilled }) => !isKilled).map((site) => site.call('takeLateness'));
      for (const lateness of await this.#within('a site', Promise.all(asked))) budget.add(lateness);
      const stallMs = machineTimeMs() - askedAtMs;
      if (stallMs > stallFactor * maxLatenessMs)
        throw refuse(`a process stood still for ${Math.round(stallMs)} ms`);
      if (budget.isSpent(passedMs()))
        throw refuse(
          `packets were ${budget.meanMs.toFixed(1)} ms late on average (limit ${maxLatenessMs} ms)`,
        );
    } while (passedMs() < lengthMs);
    return budget.meanMs;
  }

  async #within<Result>(what: string, promise: Promise<Result>): Promise<Result> {
    const timer = globalThis.setTimeout(() => {
      this.#failure.abort(new MeasurementError('failed', `waited ${patienceMs / 1_000} s for ${what}`));
    }, patienceMs);
    return Promise.race([this.#aborted, promise]).finally(() => clearTimeout(timer));
  }
}

/** @returns their ASAP addresses */
async function startRegistrars(homes: readonly SiteProcess[]): Promise<string[]> {
  const started: { asap: string; enrp: string }[] = [];
  for (const home of homes) {
    const peers = started.map(({ enrp }) => enrp);
    started.push(await home.call('startRegistrar', peers));
  }
  return started.map(({ asap }) => asap);
}

/** Makes sure that a phase was what its name says: every registrar has its elements, in both pools. */
async function untilListed(
  homes: readonly SiteProcess[],
  elements: readonly number[],
  signal: AbortSignal,
): Promise<void> {
  const expected = elements.reduce((total, count) => total + count);
  for (;;) {
    const counts = await Promise.all(homes.map((home) => home.call('countElements')));
    if (counts.flat().every((count) => count === expected)) return;
    await setTimeout(200, undefined, { signal });
  }
}
