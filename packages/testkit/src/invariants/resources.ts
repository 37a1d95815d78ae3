import type { PoolProcess, PoolWorld } from '@rserpool/virtual-network';
import { Invariant } from './invariant.ts';

/**
 * The timers of a process are explained by its tables: some for itself, some for each element, peer, session and connection. After
 * a graceful stop of everything, no timer may be left.
 */
export class NoTimerLeaks extends Invariant {
  readonly name = 'no-timer-leaks';

  override now(): void {
    const scheduled = this.world.clock.timersByOwner();
    for (const process of this.world.processes()) {
      const { node } = process;
      if (node.suspended) continue; // what its kernel has for it waits too, and is not its own
      const held = node.held.filter(({ kind }) => kind === 'timer').length;
      const timers = held + (scheduled.get(node) ?? 0);
      const explained = explainedTimers(process);
      if (timers > explained) {
        this.violated(`${process.name} has ${timers} timers, its tables explain ${explained}`);
      }
    }
  }

  override stopped(): void {
    for (const process of this.world.processes()) {
      const [first, ...more] = this.world.clock.pendingOf(process.node);
      if (first === undefined) continue;
      const when = `${first.kind} at ${first.timeMs.toFixed(0)} ms`;
      this.violated(`${process.name} was stopped and has pending events: ${when}, and ${more.length} more`);
    }
  }
}

/** The engine's own, and those of its tables; every connection may have one for each of its ends and messages. */
function explainedTimers(process: PoolProcess): number {
  const connections = 3 * process.node.users.size;
  switch (process.kind) {
    case 'registrar': {
      const { engine } = process;
      // Heartbeat, lists, orphans, announcements, subscriptions, expiry, mentor hunt, slices: 16 at most.
      // An element: keep-alive, and up to four who want to know its answer. A peer: itself, audit, takeover, download, contact.
      return 16 + connections + 5 * engine.handlespace.elementCount + 5 * engine.peers().length;
    }
    case 'element':
      // Hunt, registration, update, deregistration; a session: its service and its close.
      return 24 + connections + 2 * process.service.sessionCount;
    case 'user':
      // Hunt; a pool: its resolution; a session: search, attempt, deadline, watchdog, close, and the application's own.
      return 24 + connections + process.engine.state.outstandingRequests + 8 * process.sessions.length;
    case 'scripted':
      return Infinity; // its script's
  }
}

/** Less would be too little: when the faults end, all elements may register within a second. */
const averagedMs = 5_000;

/** Two that fight for something, or answer each other without end, make thousands of events in a second. */
export class NoStorm extends Invariant {
  readonly name = 'no-storm';
  #lastEvents = 0;
  #lastMs = 0;

  override now(): void {
    const { clock } = this.world;
    if (clock.nowMs - this.#lastMs < averagedMs) return;
    const seconds = (clock.nowMs - this.#lastMs) / 1_000;
    const perSecond = (clock.eventsRun - this.#lastEvents) / seconds;
    this.#lastEvents = clock.eventsRun;
    this.#lastMs = clock.nowMs;
    const allowed = allowedPerSecond(this.world);
    if (perSecond > allowed) {
      this.violated(`${perSecond.toFixed(0)} events a second, ${allowed.toFixed(0)} are explained`);
    }
  }
}

/** What heartbeats, keep-alives and requests make, with room for a fault every second. */
function allowedPerSecond(world: PoolWorld): number {
  const registrars = world.registrars().length;
  const elements = world.elements().length;
  const users = world.users().length;
  return 200 + 20 * registrars * registrars + (10 + 5 * registrars) * elements + 100 * users;
}

/** Samples at the beginning and at the end of the steady time that are compared. */
const compared = 10;
/** Messages on their way, and users who come and go, make sizes vary. */
const slack = 8;

/**
 * While nothing is wrong nothing grows by itself: the least of the last sizes is not above the greatest of the first, or grew as
 * users and their sessions did. Sizes are those of handlespaces, peer lists and scheduled events, of connections beyond those that users
 * have with their registrar and their elements, of pools that users have in their caches beyond one for each session, and of sessions that
 * elements keep beyond those that users have with an element; each in the whole world (users move).
 */
export class SteadyMemory extends Invariant {
  readonly name = 'steady-memory';
  #samples: Map<string, number>[] = [];

  /** The steady time begins, possibly again. */
  begin(): void {
    this.#samples = [];
  }

  sample(): void {
    const sizes = new Map([['scheduled events', this.world.clock.pendingTimers]]);
    const { users, sessions, connected, served } = demandOf(this.world);
    sizes.set(demand, users + sessions + connected);
    for (const process of this.world.processes()) {
      for (const [what, size] of sizesOf(process)) sizes.set(what, (sizes.get(what) ?? 0) + size);
    }
    // Many may have waited for the last element to come: that all find it now, one after the other, is no growth.
    sizes.set(abandoned, Math.max(0, (sizes.get(abandoned) ?? 0) - connected));
    sizes.set(connections, Math.max(0, (sizes.get(connections) ?? 0) - 2 * (connected + served)));
    this.#samples.push(sizes);
  }

  end(): void {
    const first = this.#samples.slice(0, compared);
    const last = this.#samples.slice(-compared);
    const demandBefore = Math.min(...first.map((sizes) => sizes.get(demand) ?? 0));
    const demandAfter = Math.max(...last.map((sizes) => sizes.get(demand) ?? 0));
    const growth = 1.25 * Math.max(1, demandAfter / Math.max(1, demandBefore));
    for (const what of last[0]?.keys() ?? []) {
      if (what === demand) continue;
      const most = Math.max(...first.map((sizes) => sizes.get(what) ?? 0));
      const least = Math.min(...last.map((sizes) => sizes.get(what) ?? 0));
      if (least > growth * most + slack) this.violated(`${what} grew from ${most} to ${least}`);
    }
  }
}

const demand = 'users and sessions';
const abandoned = 'sessions that no user has';
const connections = 'connections that no user needs';

/** @returns users, those of them that have a registrar, their open sessions, and those of them that have an element */
function demandOf(world: PoolWorld): Record<'users' | 'served' | 'sessions' | 'connected', number> {
  const count = { users: 0, served: 0, sessions: 0, connected: 0 };
  for (const { engine, sessions } of world.users()) {
    count.users++;
    if (engine.state.home !== undefined) count.served++;
    for (const { closed, connected } of sessions) {
      if (!closed) count.sessions++;
      if (connected) count.connected++;
    }
  }
  return count;
}

function sizesOf(process: PoolProcess): [string, number][] {
  const own: [string, number] = [connections, process.node.users.size];
  switch (process.kind) {
    case 'registrar': {
      const { handlespace } = process.engine;
      return [
        own,
        ['elements', handlespace.elementCount],
        ['pools', handlespace.poolCount],
        ['peers', process.engine.peers().length],
      ];
    }
    case 'element':
      return [own, [abandoned, process.service.sessionCount]];
    case 'user': {
      const { cachedPools, outstandingRequests } = process.engine.state;
      // Many may find a registrar only now: that each resolves the pools of its sessions is no growth.
      const unused = Math.max(0, cachedPools - process.sessions.filter(({ closed }) => !closed).length);
      return [own, ['cached pools that no session needs', unused], ['requests', outstandingRequests]];
    }
    case 'scripted':
      return [own];
  }
}
