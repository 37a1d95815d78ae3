import { Forecast } from './forecast.ts';

/**
 * Shell, the selection of the paper on SARA (section III.C): the server with the lowest load as it is foreseen for the next moment.
 */
export class Shell {
  readonly #forecasts = new Map<number, Forecast>();

  /** Call this each second. @param loads from 0 to 1, by element identifier */
  observe(loads: ReadonlyMap<number, number>): void {
    for (const elementId of this.#forecasts.keys())
      if (!loads.has(elementId)) this.#forecasts.delete(elementId);
    for (const [elementId, load] of loads) {
      const forecast = this.#forecasts.getOrInsertComputed(elementId, () => new Forecast());
      forecast.observe(load);
    }
  }

  /** The servers, the best first. */
  order<Server extends { readonly elementId: number }>(servers: readonly Server[]): readonly Server[] {
    const loadOf = ({ elementId }: Server): number => this.#forecasts.get(elementId)?.load ?? 0;
    return servers.toSorted((one, other) => loadOf(one) - loadOf(other));
  }
}
