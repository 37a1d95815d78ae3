import type { SavedSession } from '@rserpool/pool-engine/internal';
import type { PoolWorld, UserProcess } from '@rserpool/virtual-network';
import { ServerFaults, elements, registrars, startRegistrars, users } from '../call-world/server-faults.ts';
import { Draw } from '../mixed-world/draw.ts';
import { BatchService } from './batch-service.ts';
import { PromiseClock } from './promise-clock.ts';
import { SourceClient } from './source-client.ts';
import type { SourceContext } from './source-client.ts';
import { noSourceCounts } from './source-counts.ts';
import type { SourceCounts } from './source-counts.ts';
import { Source } from './source.ts';
import { StateKeys, sourcePool } from './state-keys.ts';
import type { KeyDelivery, KeyStep } from './state-keys.ts';

/** Without faults, whatever the world waits for must happen in this time. */
const settlingMs = 120_000;
const idleSessionCount = 6;
const [idleUser, ...killedUsers] = users;
const notResumable = { name: 'e4', elementId: 104 };

/**
 * Clients send sources to servers with batches, are killed, and resume from their tokens. The state key is rotated twice: first under faults,
 * and then without.
 * @throws WorldViolation when a promise is broken
 */
export async function runSourceWorld(
  world: PoolWorld,
  delivery: KeyDelivery,
  faultsMs: number,
): Promise<SourceCounts> {
  const run = new SourceWorld(world, delivery);
  await run.rotate(faultsMs);
  await run.rotate(0);
  return run.counts;
}

class SourceWorld {
  readonly counts: SourceCounts = { ...noSourceCounts };
  readonly #world: PoolWorld;
  readonly #clock: PromiseClock;
  readonly #draw: Draw;
  readonly #faults: ServerFaults;
  readonly #keys: StateKeys;
  readonly #context: SourceContext;
  /** Of each unfinished source, its latest client, whose process may be dead. */
  readonly #clients = new Map<Source, SourceClient>();
  /** What each server's last process has. */
  readonly #servers = new Map<string, { step: KeyStep }>();
  /** What a server gets when it starts or reloads. */
  #step: KeyStep = { sealing: 0, accepted: [0] };
  #sourceCount = 0;

  constructor(world: PoolWorld, delivery: KeyDelivery) {
    this.#world = world;
    this.#clock = new PromiseClock(world.clock);
    this.#draw = new Draw(world.clock.randomStream('sources'));
    this.#faults = new ServerFaults(world, this.#draw, (name) => this.#startElement(name));
    this.#keys = new StateKeys(delivery, () => world.clock.nowMs);
    this.#context = {
      draw: this.#draw,
      counts: this.counts,
      notResumable,
      read: (cookie) => this.#keys.read(cookie, this.#step.sealing),
      isRemoved: (key) => [...this.#servers.values()].every(({ step }) => !step.accepted.includes(key)),
    };
    startRegistrars(world);
    for (const name of elements) this.#startElement(name);
    world.clock.runFor(1_000);
    for (const name of users) world.startUser(name, { registrars });
  }

  /** The three steps of the manual. Servers fail and clients are killed during the first two. */
  async rotate(faultsMs: number): Promise<void> {
    const { clock } = this.#world;
    const oldKey = this.#step.sealing;
    const newKey = oldKey + 1;
    const idlers = await this.#openIdleSessions();
    const endMs = clock.nowMs + faultsMs;
    const isDisturbed = (): boolean => clock.nowMs < endMs;
    for (const name of killedUsers) {
      this.#sendSources(this.#user(name), isDisturbed);
      this.#sendSources(this.#user(name), isDisturbed);
      this.#killWhile(name, isDisturbed);
    }
    this.#faults.strikeWhile(isDisturbed);

    await this.#deploy({ sealing: oldKey, accepted: [oldKey, newKey] });
    await this.#clock.runFor(faultsMs / 2);
    const before = idlers.map((client) => ({
      client,
      stateText: client.stateText,
      token: client.engine.saved,
      failovers: client.engine.state.failovers,
    }));
    for (const client of this.#draw.some(idlers, 2))
      client.user.host.setTimer(this.#draw.between(0, 1_500), () => client.engine.failover());
    await this.#deploy({ sealing: newKey, accepted: [oldKey, newKey] });
    if (faultsMs > 0) await this.#heal(endMs);

    for (const { client, stateText, failovers } of before) {
      await this.#awaitNewKey(client, stateText);
      this.counts[client.engine.state.failovers === failovers ? 'idleStayed' : 'idleMoved']++;
    }
    await this.#awaitSources(idlers.length); // they may need their stored tokens, which have the old key
    await this.#deploy({ sealing: newKey, accepted: [newKey] });
    for (const { client, token } of this.#draw.some(before, 1))
      await this.#expectRefusal(client.source, token);
    for (const client of idlers) {
      client.engine.failover(); // only the next server reads the cookie
      client.finish();
    }
    await this.#awaitSources(0);
  }

  async #openIdleSessions(): Promise<SourceClient[]> {
    const idlers = Array.from({ length: idleSessionCount }, () => {
      const source = this.#newSource(this.#draw.integer(20, 40));
      // It idles after its first write at the earliest, so that it has a state.
      const firstWrite = source.rows.findIndex(({ kind }) => kind === 'write');
      const idleAtRow = this.#draw.integer(firstWrite + 1, source.rows.length);
      const onEnd = (): void => void this.#clients.delete(source);
      const client = new SourceClient(this.#user(idleUser), source, this.#context, { idleAtRow, onEnd });
      this.#clients.set(source, client);
      return client;
    });
    for (const client of idlers) {
      if (!(await this.#clock.runUntil(() => client.isIdle, settlingMs)))
        client.violation('batches-end-in-time', `messages are uncommitted after ${settlingMs} ms`);
    }
    return idlers;
  }

  async #awaitNewKey(client: SourceClient, stateText: string): Promise<void> {
    const endMs = this.#world.clock.nowMs + settlingMs;
    while (client.key !== this.#step.sealing) {
      if (this.#world.clock.nowMs > endMs)
        client.violation('idle-survives-rotation', `it has the old key after ${settlingMs} ms`);
      await this.#clock.runFor(500);
    }
    if (client.stateText !== stateText)
      client.violation('new-key-changes-nothing-else', `${stateText} became ${client.stateText}`);
  }

  /** A token of the removed key must be refused, and never start an empty session. */
  async #expectRefusal(source: Source, from: SavedSession): Promise<void> {
    const client = new SourceClient(this.#user(idleUser), source, this.#context, { from });
    if (!(await this.#clock.runUntil(() => client.engine.isStateRefused, settlingMs)))
      client.violation('refusal-is-reported', `its token is not refused after ${settlingMs} ms`);
    await this.#clock.runFor(2_000); // it tries the other servers
    client.engine.abort();
    this.counts.refusedTokens++;
  }

  /** Returns when each running server has the step. */
  async #deploy(step: KeyStep): Promise<void> {
    this.#step = step;
    for (const name of this.#draw.some(elements)) {
      const element = this.#world.elements().find((running) => running.name === name);
      const server = this.#servers.get(name);
      if (element === undefined || server === undefined || server.step === step) continue;
      const { service } = element;
      // A frozen server acts when it runs again.
      element.host.setTimer(this.#draw.between(0, 500), () => {
        if (this.#keys.delivery === 'restart') {
          element.drain();
          element.host.setTimer(500, () => {
            this.#world.kill(name);
            this.#startElement(name);
          });
        } else {
          server.step = step;
          if (service instanceof BatchService) service.resealAll();
        }
      });
      await this.#clock.runUntil(() => !element.alive || server.step === step, settlingMs);
    }
  }

  async #heal(faultsEndMs: number): Promise<void> {
    await this.#clock.runFor(Math.max(0, faultsEndMs - this.#world.clock.nowMs) + 2_000); // the last drain ends
    for (const name of elements) this.#faults.heal(name);
    await this.#clock.runFor(10_000); // all servers register again
  }

  async #awaitSources(remainingCount: number): Promise<void> {
    if (await this.#clock.runUntil(() => this.#clients.size === remainingCount, settlingMs)) return;
    const stuck = [...this.#clients.values()].find(({ isIdle }) => remainingCount === 0 || !isIdle);
    stuck?.violation('sessions-end', `it is still open after ${settlingMs} ms without faults`);
  }

  #newSource(rowCount: number): Source {
    return new Source(`source ${++this.#sourceCount}`, rowCount, this.#draw);
  }

  /** Sends a source, and while the world is disturbed one after another. */
  #sendSources(
    user: UserProcess,
    isDisturbed: () => boolean,
    source = this.#newSource(this.#draw.integer(0, 200)),
  ): void {
    const from = this.#draw.chance(0.5) ? source.tokens.at(-1) : this.#draw.pick(source.tokens);
    const onEnd = (): void => {
      this.#clients.delete(source);
      if (isDisturbed()) this.#sendSources(user, isDisturbed);
    };
    this.#clients.set(source, new SourceClient(user, source, this.#context, { from, onEnd }));
  }

  /** Kills a user at random times. Its next process resumes each unfinished source. */
  #killWhile(name: string, isDisturbed: () => boolean): void {
    const { clock } = this.#world;
    clock.setTimer(this.#draw.exponential(2_500), () => {
      if (!isDisturbed()) return;
      const killed = [...this.#clients.values()].filter(({ user }) => user.name === name);
      this.counts.killedWithUncommitted += killed.filter(
        ({ engine }) => engine.state.messagesQueued > 0,
      ).length;
      this.#world.kill(name, this.#draw.chance(0.7) ? 'process' : 'machine');
      clock.setTimer(this.#draw.between(0, 500), () => {
        const user = this.#world.startUser(name, { registrars });
        for (const { source } of killed) this.#sendSources(user, isDisturbed, source);
        this.#killWhile(name, isDisturbed);
      });
    });
  }

  #user(name: string): UserProcess {
    const user = this.#world.process(name);
    if (user?.kind !== 'user') throw new Error(`source world: user '${name}' is not running`);
    return user;
  }

  #startElement(name: string): void {
    if (this.#world.process(name) !== undefined) return;
    const server = { step: this.#step };
    const seal = this.#keys.sealFor(() => server.step);
    this.#servers.set(name, server);
    this.#world.startElement(name, {
      pool: sourcePool,
      registrars,
      elementId: 101 + elements.findIndex((element) => element === name),
      reregistrationIntervalMs: 5_000,
      seal,
      service: (context) =>
        new BatchService(context, {
          resumable: name !== notResumable.name,
          clock: this.#clock,
          draw: this.#draw,
          counts: this.counts,
          violation: (invariant, what) => this.#world.violation(invariant, `${name}: ${what}`),
        }),
    });
  }
}
