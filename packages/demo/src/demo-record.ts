import { idOf, kindOf, nameOf } from '@rserpool/live-page/cast';
import { EventLog, type PoolEvent, type RemovalReason } from '@rserpool/live-page/events';
import { sentenceOf } from '@rserpool/live-page/wording';
import * as z from 'zod';
import type { Component, ComponentObserver, LifeEvent } from './demo-component.ts';
import type { DemoEvent } from './demo-process.ts';
import { type DemoMove, type DemoTakeover, type DemoUserResult, demoUserSummary } from './demo-result.ts';
import { UserRecord, UserTotals } from './user-record.ts';

const ofElement = z.looseObject({ elementId: z.number() });
const removal = z.looseObject({
  elementId: z.number(),
  homeRegistrarId: z.number(),
  reason: z.custom<RemovalReason>((reason) => typeof reason === 'string'), // from our own child
});
const homeChange = z.looseObject({ elementId: z.number(), toId: z.number() });

/** Follows the events of all processes. */
export class DemoRecord implements ComponentObserver {
  readonly #startMs = performance.now();
  readonly log = new EventLog(() => Math.round(performance.now() - this.#startMs));
  readonly totals = new UserTotals();
  readonly killed: string[] = [];
  /** What ended although nobody wanted that. */
  readonly crashed: string[] = [];
  readonly takeovers: DemoTakeover[] = [];
  readonly moves: DemoMove[] = [];
  /** Of users that have ended. */
  readonly users: DemoUserResult[] = [];
  /** The home registrar of each element, by identifier. */
  readonly homes = new Map<number, number>();
  readonly #onEvent: (who: string, event: PoolEvent) => void;
  readonly #users = new Map<string, UserRecord>();
  /** Users whose process has printed its summary. */
  readonly #summarised = new Set<string>();
  /** When each registrar stopped to work, by identifier. */
  readonly #lostAtMs = new Map<number, number>();

  constructor(onEvent: (who: string, event: PoolEvent) => void) {
    this.#onEvent = onEvent;
  }

  user(name: string): UserRecord {
    const user = this.#users.get(name) ?? new UserRecord(this.totals);
    this.#users.set(name, user);
    return user;
  }

  /** The identifiers of a registrar's elements, sorted. */
  elementsOf(registrarId: number): readonly number[] {
    const owned = [...this.homes].filter(([, homeId]) => homeId === registrarId);
    return owned.map(([elementId]) => elementId).sort((a, b) => a - b);
  }

  add(who: string, event: PoolEvent): void {
    this.log.add(who, event);
    this.#onEvent(who, event);
  }

  onChange({ name, phase }: Component, event: LifeEvent | undefined): void {
    const kind = kindOf(name);
    if (kind === 'user' && phase === 'off') this.user(name).onGone();
    if (event === undefined) return;
    if (kind === 'user' && event.type === 'wake') this.user(name).onWake();
    if (kind === 'registrar') {
      if (phase === 'works') this.#lostAtMs.delete(idOf(name));
      else this.#lostAtMs.set(idOf(name), this.log.nowMs);
    }
    if (event.type === 'start') this.#summarised.delete(name);
    if (event.type === 'kill') this.killed.push(name);
    // The summary of a user says why it gave up.
    if (event.type === 'exit' && !this.#summarised.has(name))
      this.crashed.push(`${name} ${sentenceOf(event)}`);
    this.add(name, event);
  }

  onReport({ name }: Component, report: DemoEvent): void {
    if (kindOf(name) === 'registrar') this.#onRegistrar(idOf(name), report);
    else if (report.event === 'summary') {
      this.#summarised.add(name);
      this.users.push(demoUserSummary(name, report));
    } else if (kindOf(name) === 'user') {
      const event = this.user(name).onReport(report);
      if (event?.type === 'moved' || event?.type === 'part-moved') this.moves.push({ user: name, event });
      if (event !== undefined) this.add(name, event);
    }
  }

  #onRegistrar(id: number, report: DemoEvent): void {
    if (report.event === 'registered') this.#setHome(ofElement.parse(report).elementId, id);
    if (report.event === 'home-changed') {
      const { elementId, toId } = homeChange.parse(report);
      this.#setHome(elementId, toId);
    }
    if (report.event === 'removed') {
      const { elementId, homeRegistrarId, reason } = removal.parse(report);
      if (homeRegistrarId !== id || this.homes.get(elementId) !== id) return;
      this.homes.delete(elementId);
      this.add(nameOf(elementId), { type: 'removed', reason });
    }
  }

  /** Every registrar reports a change, so only the first report counts. */
  #setHome(elementId: number, toId: number): void {
    const fromId = this.homes.get(elementId);
    if (fromId === toId) return;
    this.homes.set(elementId, toId);
    const home = nameOf(toId);
    const lostAtMs = fromId === undefined ? undefined : this.#lostAtMs.get(fromId);
    if (fromId === undefined || lostAtMs === undefined)
      return this.add(nameOf(elementId), { type: fromId === undefined ? 'registered' : 'new-home', home });
    const afterMs = this.log.nowMs - lostAtMs;
    const index = this.takeovers.findIndex(({ targetId, byId }) => targetId === fromId && byId === toId);
    const elements = (this.takeovers[index]?.elements ?? 0) + 1;
    const place = index < 0 ? this.takeovers.length : index;
    this.takeovers.splice(place, 1, { targetId: fromId, byId: toId, elements, afterMs });
    this.add(nameOf(elementId), { type: 'adopted', home, from: nameOf(fromId), afterMs });
  }
}
