import type { PoolElementParameter, PoolEntry } from '@rserpool/wire';
import { elementParameter } from './element.ts';
import type { ElementRecord } from './element.ts';
import type { PoolRecord } from './pool.ts';

/** One page of a handle table. */
export interface HandleTablePage {
  readonly pools: readonly PoolEntry[];
  /** Whether there may be another page; it may turn out to be empty. */
  readonly more: boolean;
}

/**
 * Reads the handlespace, or the elements of one registrar, page by page for ENRP_HANDLE_TABLE_RESPONSE (RFC 5353
 * section 3.2.3) while it changes. An element that stays from the first page to the last is read exactly once. New
 * elements are read too, and removed ones are not read after their removal. The reader needs no cleanup.
 */
export class HandleTable {
  readonly #elements: Iterator<ElementRecord>; // of a Set or a Map, whose iterators continue correctly after changes
  readonly #isListed: (element: ElementRecord) => boolean;
  #upcoming: ElementRecord | undefined;

  constructor(elements: Iterator<ElementRecord>, isListed: (element: ElementRecord) => boolean) {
    this.#elements = elements;
    this.#isListed = isListed;
    this.#upcoming = this.#advance();
  }

  /**
   * The next page with at most `maxElements` elements (at least 1) and their current attributes.
   * @param hasRoomAfter told of each element; false ends the page
   */
  next(maxElements: number, hasRoomAfter?: (element: PoolElementParameter) => boolean): HandleTablePage {
    const parameters = new Map<PoolRecord, PoolElementParameter[]>();
    for (let count = 0; count < maxElements && this.#upcoming !== undefined;) {
      const element = this.#upcoming;
      this.#upcoming = this.#advance();
      if (!this.#isListed(element)) continue; // was removed after it had been read ahead
      const ofPool = parameters.get(element.pool) ?? [];
      if (ofPool.length === 0) parameters.set(element.pool, ofPool);
      const parameter = elementParameter(element);
      ofPool.push(parameter);
      if (hasRoomAfter?.(parameter) === false) break;
      count++;
    }
    const pools = Array.from(parameters, ([pool, elements]) => ({ poolHandle: pool.handle, elements }));
    return { pools, more: this.#upcoming !== undefined };
  }

  #advance(): ElementRecord | undefined {
    const result = this.#elements.next();
    return result.done === true ? undefined : result.value;
  }
}
