import { nameOf } from '@rserpool/live-page/cast';
import type { PoolEvent } from '@rserpool/live-page/events';
import type { DemoTakeover } from './demo-result.ts';

/** One time that a registrar has stopped to work. */
interface Outage {
  readonly registrarId: number;
  readonly sinceMs: number;
  /** By the identifier of the registrar that has taken elements over. */
  readonly takeovers: Map<number, DemoTakeover>;
}

interface Home {
  readonly registrarId: number;
  /** Since which nobody watches the element. It outlasts a new process of the registrar, which has to win the element back. */
  outage: Outage | undefined;
}

/** Which registrar watches each element, and which has taken over from which. */
export class HomeRecord {
  /** By the identifier of the element. */
  readonly #homes = new Map<number, Home>();
  /** Oldest first. */
  readonly #outages: Outage[] = [];
  /** Those that last, by the identifier of the registrar. */
  readonly #presentOutages = new Map<number, Outage>();
  readonly #nowMs: () => number;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  get takeovers(): readonly DemoTakeover[] {
    return this.#outages.flatMap(({ takeovers }) => [...takeovers.values()]);
  }

  /** Undefined if no working registrar watches it. */
  homeOf(elementId: number): number | undefined {
    const home = this.#homes.get(elementId);
    return home?.outage === undefined ? home?.registrarId : undefined;
  }

  /** The identifiers of the elements that a registrar watches, sorted. */
  elementsOf(registrarId: number): readonly number[] {
    const elementIds = [...this.#homes.keys()].filter((elementId) => this.homeOf(elementId) === registrarId);
    return elementIds.sort((a, b) => a - b);
  }

  onRegistrarStop(registrarId: number): void {
    if (this.#presentOutages.has(registrarId)) return;
    const outage: Outage = { registrarId, sinceMs: this.#nowMs(), takeovers: new Map() };
    this.#outages.push(outage);
    this.#presentOutages.set(registrarId, outage);
    for (const home of this.#homes.values()) if (home.registrarId === registrarId) home.outage ??= outage;
  }

  /** @param how after `wake`, the same process goes on watching the elements that nobody has taken over */
  onRegistrarReturn(registrarId: number, how: 'start' | 'wake'): void {
    const outage = this.#presentOutages.get(registrarId);
    this.#presentOutages.delete(registrarId);
    if (how === 'wake')
      for (const home of this.#homes.values()) if (home.outage === outage) home.outage = undefined;
  }

  /** The registration of a new process is no takeover. */
  onElementStart(elementId: number): void {
    if (this.homeOf(elementId) === undefined) this.#homes.delete(elementId);
  }

  /** Every registrar reports a change, so only the first report gives an event. */
  onHome(elementId: number, registrarId: number): PoolEvent | undefined {
    // A report can be read after its registrar has stopped.
    if (this.#presentOutages.has(registrarId)) return undefined;
    const previous = this.#homes.get(elementId);
    this.#homes.set(elementId, { registrarId, outage: undefined });
    const home = nameOf(registrarId);
    if (previous === undefined) return { type: 'registered', home };
    const { outage } = previous;
    if (previous.registrarId === registrarId) return outage && { type: 'new-home', home };
    if (outage === undefined) return { type: 'new-home', home };
    const afterMs = this.#nowMs() - outage.sinceMs;
    const elements = (outage.takeovers.get(registrarId)?.elements ?? 0) + 1;
    outage.takeovers.set(registrarId, { targetId: outage.registrarId, byId: registrarId, elements, afterMs });
    return { type: 'adopted', home, from: nameOf(outage.registrarId), afterMs };
  }

  /** @returns whether that registrar was its home */
  onRemoval(elementId: number, registrarId: number): boolean {
    return this.#homes.get(elementId)?.registrarId === registrarId && this.#homes.delete(elementId);
  }
}
