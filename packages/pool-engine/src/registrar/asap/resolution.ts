import { CauseCode, serverStateOf } from '@rserpool/wire';
import type { HandleResolution, HandleResolutionResponse } from '@rserpool/wire';
import type { Element } from '../../handlespace/element.ts';
import type { Pool } from '../../handlespace/pool.ts';
import { spreadOverAddresses } from '../../handlespace/spread.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { AsapLink } from './asap-link.ts';
import { negativeResponse, resolutionResponse } from './resolution-response.ts';
import { itemLimit, sendAnswer } from './whole-lists.ts';

/** Searching a large pool is expensive, so the result is reused for this long. */
const spreadLifeMs = 1_000;

/**
 * Handle resolutions (RFC 5352 section 3.3). They are rejected if the pool is unknown or a limit is exceeded (RFC 5354 sections
 * 3.12.11 and 3.12.7).
 */
export class Resolutions {
  readonly #core: RegistrarCore;
  readonly #spreads = new WeakMap<
    Pool,
    { readonly atMs: number; readonly count: number; readonly elements: readonly Element[] }
  >();

  constructor(core: RegistrarCore) {
    this.#core = core;
  }

  resolve(link: AsapLink, message: HandleResolution): void {
    const { poolHandle, subscribe, items, selector } = message;
    this.#core.statistics.resolutions++;
    if (!link.resolutions.take() || this.#core.isBehind(link.channel)) {
      this.#reject(link, negativeResponse(poolHandle, CauseCode.lackOfResources));
      return;
    }
    const others = items === Infinity && selector === undefined ? this.#spread(message) : [];
    const response = resolutionResponse(this.#core, link, message, others);
    if (response.causes.length > 0) {
      this.#reject(link, response);
      return;
    }
    const subscribed = subscribe && this.#core.asap.subscriptions.add(link, message);
    sendAnswer(link, subscribed ? { ...response, subscribed } : response);
  }

  /**
   * A client that asks for as many elements as possible has usually failed with those that the policy selects first. If not all
   * elements fit into the answer, up to half of it goes to elements at other addresses. So nobody can hide a pool's elements by adding
   * many of their own.
   */
  #spread(request: HandleResolution): readonly Element[] {
    const { poolHandle } = request;
    const { handlespace, host, settings } = this.#core;
    const limit = itemLimit(settings, request);
    const pool = handlespace.pool(poolHandle);
    if (pool === undefined || pool.size <= limit) return [];
    const count = Math.floor(Math.min(limit, settings.limits.resolutionItems) / 2);
    let spread = this.#spreads.get(pool);
    if (spread === undefined || spread.count < count || host.nowMs() - spread.atMs >= spreadLifeMs) {
      const elements = spreadOverAddresses(pool.elements(), count);
      spread = { atMs: host.nowMs(), count, elements };
      this.#spreads.set(pool, spread);
    }
    return spread.elements
      .slice(0, count)
      .filter(
        (element) =>
          handlespace.find(poolHandle, element.elementId) === element &&
          serverStateOf(element.description) === 'serving',
      );
  }

  #reject(link: AsapLink, response: HandleResolutionResponse): void {
    const { poolHandle, causes } = response;
    const causeCode = causes[0]?.code ?? CauseCode.unspecified;
    const { settings, statistics } = this.#core;
    statistics.countRejection(causeCode);
    link.send(response);
    settings.onEvent({
      type: 'rejected',
      request: 'resolution',
      poolHandle,
      causeCode,
      from: link.channel.remote,
    });
  }
}
