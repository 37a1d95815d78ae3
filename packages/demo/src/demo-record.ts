import { idOf, kindOf, nameOf, userNames } from '@rserpool/live-page/cast';
import { EventLog, type PoolEvent, type RemovalReason } from '@rserpool/live-page/events';
import { sentenceOf } from '@rserpool/live-page/sentences';
import type { Deed, Total } from '@rserpool/live-page/view';
import * as z from 'zod';
import type { Component, ComponentObserver, LifeEvent } from './demo-component.ts';
import type { DemoEvent } from './demo-process.ts';
import type { DemoMove, DemoResult } from './demo-result.ts';
import { HomeRecord } from './home-record.ts';
import { UserRecord } from './user-record.ts';

const ofElement = z.looseObject({ elementId: z.number() });
const removal = z.looseObject({
  elementId: z.number(),
  homeRegistrarId: z.number(),
  reason: z.custom<RemovalReason>((reason) => typeof reason === 'string'), // from our own child
});
const homeChange = z.looseObject({ elementId: z.number(), toId: z.number() });

/** Follows the events of all processes. The page's header, the log and the last screen all read this record, so they cannot disagree. */
export class DemoRecord implements ComponentObserver {
  readonly log: EventLog;
  readonly homes: HomeRecord;
  readonly moves: DemoMove[] = [];
  /** The latest thing that a visitor or the story has done. */
  lastDeed: Deed | undefined;
  readonly #killed: string[] = [];
  readonly #crashed: string[] = [];
  readonly #workingElements = new Set<string>();
  readonly #users = new Map<string, UserRecord>();
  readonly #onEvent: (who: string, event: PoolEvent) => void;
  #isClosed = false;

  /** @param clock in milliseconds */
  constructor(onEvent: (who: string, event: PoolEvent) => void, clock = () => performance.now()) {
    const startMs = clock();
    this.#onEvent = onEvent;
    this.log = new EventLog(() => Math.round(clock() - startMs));
    this.homes = new HomeRecord(() => this.log.nowMs);
  }

  /** The numbers at the top of the page, and at the end of the last screen. */
  get totals(): readonly Total[] {
    const longestPauses = userNames.map((name) => this.user(name).longestPauseMs);
    return [
      { of: 'answered-pings', count: this.#sum(({ pings }) => pings.result.answered) },
      { of: 'waiting-pings', count: this.#sum(({ pings }) => pings.waiting) },
      { of: 'lost-pings', count: this.#sum(({ pings }) => pings.result.lost) },
      { of: 'pictures', count: this.#sum(({ pictures }) => pictures.complete) },
      { of: 'lost-points', count: this.#sum(({ pictures }) => pictures.missingPoints) },
      { of: 'moved-sessions', count: this.moves.length },
      { of: 'longest-pause', durationMs: Math.max(...longestPauses) },
    ];
  }

  get result(): Omit<DemoResult, 'visited' | 'interrupted'> {
    return {
      users: userNames.map((user) => ({ user, ...this.user(user).pings.result })),
      takeovers: this.homes.takeovers,
      pictures: {
        parts: this.#sum(({ pictures }) => pictures.parts),
        complete: this.#sum(({ pictures }) => pictures.complete),
        missingPoints: this.#sum(({ pictures }) => pictures.missingPoints),
      },
      killed: this.#killed,
      crashed: this.#crashed,
    };
  }

  user(name: string): UserRecord {
    return this.#users.getOrInsertComputed(name, () => new UserRecord(name, () => this.log.nowMs));
  }

  /** Ends the record once the users have gone. The shutdown of the other processes is not part of it. */
  close(): void {
    this.#isClosed = true;
  }

  add(who: string, event: PoolEvent | undefined): void {
    if (event === undefined || this.#isClosed) return;
    if (event.type === 'kill') this.#killed.push(who);
    if (event.type === 'exit') this.#crashed.push(sentenceOf({ who, event }));
    if (event.type === 'moved' || event.type === 'part-moved') this.moves.push({ user: who, event });
    this.log.add(who, event);
    this.#onEvent(who, event);
  }

  onChange({ name, phase }: Pick<Component, 'name' | 'phase'>, event: LifeEvent | undefined): void {
    this.add(name, event);
    const kind = kindOf(name);
    if (kind === 'user' && phase === 'off') for (const loss of this.user(name).onGone()) this.add(name, loss);
    if (kind === 'element') this.#onElementPhase(name, phase);
    if (kind === 'element' && event?.type === 'start') this.homes.onElementStart(idOf(name));
    if (kind !== 'registrar') return;
    if (event?.type === 'start' || event?.type === 'wake')
      this.homes.onRegistrarReturn(idOf(name), event.type);
    else if (phase !== 'works') this.homes.onRegistrarStop(idOf(name));
  }

  onReport({ name }: Pick<Component, 'name'>, report: DemoEvent): void {
    if (this.#isClosed) return;
    if (kindOf(name) === 'registrar') this.#onRegistrar(idOf(name), report);
    else if (kindOf(name) === 'user') this.add(name, this.user(name).onReport(report));
  }

  #onElementPhase(name: string, phase: Component['phase']): void {
    if (phase === 'works') this.#workingElements.add(name);
    else if (this.#workingElements.delete(name) && this.#workingElements.size === 0)
      this.add(name, { type: 'last-server' });
  }

  #onRegistrar(id: number, report: DemoEvent): void {
    if (report.event === 'registered') {
      const { elementId } = ofElement.parse(report);
      this.add(nameOf(elementId), this.homes.onHome(elementId, id));
    }
    if (report.event === 'home-changed') {
      const { elementId, toId } = homeChange.parse(report);
      this.add(nameOf(elementId), this.homes.onHome(elementId, toId));
    }
    if (report.event === 'removed') {
      const { elementId, homeRegistrarId, reason } = removal.parse(report);
      if (homeRegistrarId === id && this.homes.onRemoval(elementId, id))
        this.add(nameOf(elementId), { type: 'removed', reason });
    }
  }

  #sum(count: (user: UserRecord) => number): number {
    return userNames.reduce((sum, name) => sum + count(this.user(name)), 0);
  }
}
