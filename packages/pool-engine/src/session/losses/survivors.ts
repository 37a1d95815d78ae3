/** From this loss in a row on, the work may be what kills its servers. */
export const firstSuspectLoss = 2;

/** Work that advances can lose any number of servers. */
const maxKeptLosses = 5;
/** No server has this identifier. */
const unknownId = 0;

/** One loss, with the servers that are known to have been running at that time. */
interface Loss {
  readonly lostId: number;
  /** Lists can be partial or old. A server that one of them names, and that is listed now, was running at the loss. */
  readonly witnesses: ReadonlySet<number>[];
}

export interface Survivor {
  readonly elementId: number;
  /** How many of the work's losses it has outlived. */
  readonly outlived: number;
}

/**
 * Knows which servers have outlived the losses of one piece of work. A restarted server has a new identifier, or else that of a lost one,
 * so it has outlived only the later losses.
 */
export class Survivors {
  #losses: Loss[] = [];

  /** @param inherited a server that has outlived the work's losses at another client */
  constructor(inherited?: Survivor) {
    if (inherited === undefined) return;
    for (let loss = 0; loss < Math.min(inherited.outlived, firstSuspectLoss); loss++)
      this.addLoss(unknownId, new Set([inherited.elementId]));
  }

  get hasLosses(): boolean {
    return this.#losses.length > 0;
  }

  /** The servers that were running at the last loss, by the latest list. */
  get running(): number[] {
    return [...(this.#losses.at(-1)?.witnesses.at(-1) ?? [])];
  }

  copy(): Survivors {
    const copy = new Survivors();
    copy.#losses = [...this.#losses];
    return copy;
  }

  /** @param known the servers that the client knew at the loss */
  addLoss(lostId: number, known: ReadonlySet<number>): void {
    this.#losses = [...this.#losses, { lostId, witnesses: [known] }].slice(-maxKeptLosses);
  }

  /** Forgets the last loss of a server that has survived it. */
  removeLoss(lostId: number): void {
    const index = this.#losses.findLastIndex((loss) => loss.lostId === lostId);
    if (index >= 0) this.#losses.splice(index, 1);
  }

  /** Adds servers that were running at the last loss. */
  addWitnesses(listed: ReadonlySet<number>): void {
    this.#losses.at(-1)?.witnesses.push(listed);
  }

  /** A server that has outlived only one loss is not spared. It may be the successor in a pool of one that is deployed twice. */
  sparedOf(elementIds: readonly number[]): number | undefined {
    const oldest = this.oldestOf(elementIds);
    return oldest !== undefined && oldest.outlived >= firstSuspectLoss ? oldest.elementId : undefined;
  }

  /** Of those that have outlived the most losses, the one with the lowest identifier, so that all clients choose the same. */
  oldestOf(elementIds: readonly number[]): Survivor | undefined {
    const ranked = elementIds
      .map((elementId) => ({ elementId, outlived: this.#lossesOutlivedBy(elementId) }))
      .filter(({ outlived }) => outlived > 0)
      .sort((one, other) => other.outlived - one.outlived || one.elementId - other.elementId);
    return ranked[0];
  }

  #lossesOutlivedBy(elementId: number): number {
    let outlived = 0;
    for (const { lostId, witnesses } of this.#losses) {
      if (lostId === elementId) outlived = 0;
      else if (outlived > 0 || witnesses.some((list) => list.has(elementId))) outlived++;
    }
    return outlived;
  }
}
