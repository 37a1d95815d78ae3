// Whatever kills the servers, innocent calls and subscriptions must not fail. test/simulation/worlds/poison has the same in virtual time.
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { LimitFunction } from 'p-limit';
import type { CliProcess } from '@rserpool/testkit/cli-process';
import { Lan } from '@rserpool/testkit/lan';
import type { PoisonClientName } from '../../../../packages/testkit/src/failure-table/poison-table.ts';
import type { Outcome } from './programs/setting.ts';

type Event =
  | { readonly kind: 'poison'; readonly client: PoisonClientName }
  | { readonly kind: 'two die' }
  | { readonly kind: 'deploy'; readonly signal: 'SIGTERM' | 'SIGKILL' };

export interface InnocentRow {
  readonly name: string;
  readonly event: Event;
}

const poisons = ['call', 'call that a hook retries', 'live stream', 'call with steps'] as const;

export const innocentRows: readonly InnocentRow[] = [
  ...poisons.map((client): InnocentRow => ({
    name: `innocents, ${client}`,
    event: { kind: 'poison', client },
  })),
  { name: 'innocents, two of three die', event: { kind: 'two die' } },
  { name: 'innocents, deploy by SIGTERM', event: { kind: 'deploy', signal: 'SIGTERM' } },
  { name: 'innocents, deploy by SIGKILL', event: { kind: 'deploy', signal: 'SIGKILL' } },
];

const restartMs = 1_000;
/** Enough for the last server to take over all calls and subscriptions. */
const failoverMs = 5_000;
/** Only a subscription of this age is sure to stay one loss behind a culprit. */
const subscriptionAgeMs = 65_000;
/** Longer than a pause and the wait for another server. */
const watchMs = 25_000;

/** One row's processes, in a network namespace of their own. */
export class InnocentSite {
  readonly #lan = new Lan();
  readonly #machine = this.#lan.machine(1);
  readonly #event: Event;
  readonly #folder: string;
  readonly #alone: LimitFunction;
  readonly #environment: Readonly<Record<string, string>>;
  /** Resolve when the first, or the latest, server of each place is registered. */
  readonly #servers: Promise<CliProcess>[] = [];
  readonly #ended = new Set<CliProcess>();
  #restarts = true;
  #deathsAtClose: number | undefined;

  /**
   * @param folder has the compiled programs
   * @param alone runs an event while no other row starts processes. Otherwise a restart would take far longer than `restartMs`.
   */
  constructor(
    { event }: InnocentRow,
    folder: string,
    environment: Readonly<Record<string, string>>,
    alone: LimitFunction,
  ) {
    this.#alone = alone;
    this.#event = event;
    this.#folder = folder;
    // The culprit kills at once. With a delay, an innocent call would more often share all five of its losses.
    this.#environment = { ...environment, DEATH: 'exit', DEATH_DELAY_MS: '0' };
  }

  get deaths(): number {
    return this.#deathsAtClose ?? this.#ended.size;
  }

  async open(): Promise<void> {
    await this.#run('node_modules/@rserpool/cli/bin/rserpool.js', 'registrar', '--json').event('ready');
    const size = this.#event.kind === 'deploy' ? 6 : 3;
    for (let place = 0; place < size; place++) this.#servers.push(this.#startServer(place));
    await Promise.all(this.#servers);
  }

  /** @returns the problems */
  async check(): Promise<string[]> {
    const innocents = await this.#alone(async () => {
      const started = this.#run('innocents.mjs');
      await started.event('ready');
      return started;
    });
    const problems = await this.#strike(this.#event);
    await sleep(watchMs);
    innocents.input('end\n');
    const { failures } = (await innocents.event('end')) as unknown as { failures: string[] };
    return failures.length === 0
      ? problems
      : [...problems, `${failures.length} failed, such as ${failures[0]}`];
  }

  close(): Promise<void> {
    this.#restarts = false;
    this.#deathsAtClose = this.#ended.size;
    return this.#lan.close();
  }

  async #strike(event: Event): Promise<string[]> {
    const servers = await Promise.all(this.#servers);
    if (event.kind === 'poison') return this.#poison(event.client, servers);
    await this.#alone(() =>
      event.kind === 'two die' ? this.#killTwo(servers) : this.#deploy(event.signal, servers),
    );
    return [];
  }

  async #killTwo(servers: readonly CliProcess[]): Promise<void> {
    this.#restarts = false;
    for (const server of servers.slice(0, 2)) server.kill('SIGKILL');
    await sleep(failoverMs);
  }

  async #deploy(signal: NodeJS.Signals, servers: readonly CliProcess[]): Promise<void> {
    for (const [place, server] of servers.entries()) {
      server.kill(signal);
      await server.end();
      await this.#servers[place];
    }
  }

  async #poison(client: PoisonClientName, servers: readonly CliProcess[]): Promise<string[]> {
    const culprit = this.#machine.runNode([client, 'class'], this.#environment, {
      program: join(this.#folder, 'client.mjs'),
    });
    await sleep(subscriptionAgeMs);
    const { result } = await this.#alone(async () => {
      culprit.input('poison\n');
      return (await culprit.event('poison')) as unknown as Outcome;
    });
    const problems = result === 'gave-up' ? [] : [`expected gave-up, got ${result}`];
    return servers.some((server) => !this.#ended.has(server))
      ? problems
      : [...problems, 'no server was spared'];
  }

  async #startServer(place: number, delayMs = 0): Promise<CliProcess> {
    await sleep(delayMs);
    const server = this.#run('server.mjs', 'class', '0');
    void server.end().then(() => {
      this.#ended.add(server);
      if (this.#restarts) this.#servers[place] = this.#startServer(place, restartMs);
    });
    await server.event('ready');
    return server;
  }

  #run(program: string, ...parameters: string[]): CliProcess {
    return this.#machine.runNode(parameters, this.#environment, { program: join(this.#folder, program) });
  }
}
