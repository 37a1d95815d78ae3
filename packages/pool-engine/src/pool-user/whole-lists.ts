import { maxWholePoolElements, poolHandleText } from '@rserpool/wire';
import type { HandleResolutionResponse, PoolElementParameter, PoolHandle } from '@rserpool/wire';
import type { Host } from '../port/host.ts';
import type { PoolUserSettings } from './pool-user-options.ts';

/** RSPLIB's registrars list at most this many elements, and do not say whether the pool has more. */
const rsplibMaxItems = 128;

/** Joins the answers that arrive in several messages on one channel. */
export class AnswerParts {
  #begun: { readonly poolHandle: PoolHandle; readonly elements: readonly PoolElementParameter[] } | undefined;

  /** @returns the answer that this message ends; undefined if another part follows */
  join(part: HandleResolutionResponse): HandleResolutionResponse | undefined {
    const { poolHandle, extent } = part;
    const earlier = this.#begun?.poolHandle === poolHandle ? this.#begun.elements : [];
    this.#begun = undefined;
    if (extent === undefined) return part;
    const all = earlier.concat(part.elements);
    const elements = all.slice(0, maxWholePoolElements);
    if (extent !== 'continued')
      return { ...part, elements, extent: all.length > elements.length ? 'truncated' : extent };
    this.#begun = { poolHandle, elements };
    return undefined;
  }
}

/** Knows whether a user that asks for all elements of a pool has them, and warns once if it has not. */
export class ListCoverage {
  /** The newest answer has every element that the user could get; undefined if its registrar does not say. */
  isWhole: boolean | undefined;
  readonly #host: Host;
  readonly #settings: PoolUserSettings;
  #hasWarned = false;

  constructor(host: Host, settings: PoolUserSettings) {
    this.#host = host;
    this.#settings = settings;
  }

  update({ poolHandle, elements, extent }: HandleResolutionResponse): void {
    if (this.#settings.items !== Infinity) return;
    const count = Math.min(elements.length, this.#settings.maxElementsPerPool);
    this.isWhole = extent === undefined ? undefined : extent === 'whole' && count === elements.length;
    if (this.isWhole === false) {
      const remedy = "Remove the registrar's limit resolutionItems if you have set it, or split the pool.";
      this.#warn(poolHandle, `This client knows only ${count} of the pool's servers at a time. ${remedy}`);
    } else if (this.isWhole === undefined && count === rsplibMaxItems) {
      const remedy = 'If the pool has more, replace the registrar or split the pool.';
      this.#warn(poolHandle, `The registrar lists ${count} servers, which is the limit of RSPLIB. ${remedy}`);
    }
  }

  #warn(poolHandle: PoolHandle, text: string): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    this.#host.log('warn', 'server list truncated', { text, pool: poolHandleText(poolHandle) });
  }
}
