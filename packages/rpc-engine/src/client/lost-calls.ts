import type { Host } from '@rserpool/pool-engine';
import type { PoisonRule } from '@rserpool/pool-engine/internal';
import { ItemChecksum } from '../item-checksum.ts';
import type { CallOrder } from './call-order.ts';

/** How long after its last loss a call is remembered. */
const rememberedMs = 60_000;
/** For each method. */
const maxEntries = 2_000;

interface Entry {
  readonly lostAtMs: number;
  /** Undefined until the call has failed. Until then, other calls that look alike are no repeats of it. */
  rule: PoisonRule | undefined;
}

/**
 * Remembers the calls that have lost a server and then failed without another, so that a retry loop does not take poison to the spared
 * server. A repeat has the same method, and the same key or input. When a server ends any such call, it is no poison, and is forgotten.
 */
export class LostCalls {
  readonly #host: Host;
  /** By method and name, oldest first. */
  readonly #methods = new Map<string, Map<string, Entry>>();

  constructor(host: Host) {
    this.#host = host;
  }

  onLoss(order: CallOrder): void {
    const entries = this.#entriesOf(order) ?? new Map<string, Entry>();
    const entry = { lostAtMs: this.#host.nowMs(), rule: undefined };
    this.#methods.set(order.method, entries);
    for (const name of namesOf(order)) {
      entries.delete(name);
      entries.set(name, entry);
    }
  }

  onFailed(order: CallOrder, rule: PoisonRule): void {
    for (const entry of this.#find(order)) entry.rule ??= rule;
  }

  onAnswered(order: CallOrder): void {
    const entries = this.#entriesOf(order);
    if (entries !== undefined) for (const name of namesOf(order)) entries.delete(name);
  }

  /** That of the failed call which this one repeats, if any. */
  ruleOf(order: CallOrder): PoisonRule | undefined {
    if (this.#methods.size === 0) return undefined;
    return this.#find(order).find(({ rule }) => rule !== undefined)?.rule;
  }

  #find(order: CallOrder): Entry[] {
    const entries = this.#entriesOf(order);
    return entries === undefined ? [] : namesOf(order).flatMap((name) => entries.get(name) ?? []);
  }

  /** Drops old entries first. */
  #entriesOf({ method }: CallOrder): Map<string, Entry> | undefined {
    if (this.#methods.size === 0) return undefined;
    const sinceMs = this.#host.nowMs() - rememberedMs;
    for (const [other, entries] of this.#methods) {
      for (const [name, { lostAtMs }] of entries) {
        if (lostAtMs > sinceMs && entries.size <= maxEntries) break;
        entries.delete(name);
      }
      if (entries.size === 0) this.#methods.delete(other);
    }
    return this.#methods.get(method);
  }
}

function namesOf({ key, input }: CallOrder): string[] {
  const checksum = new ItemChecksum('words');
  checksum.add(input);
  return key === undefined ? [`input ${checksum.text}`] : [`input ${checksum.text}`, `key ${key}`];
}
