import { noOutages, Outages } from '../src/availability/outages.ts';
import type { OutageCount } from '../src/availability/outages.ts';
import type { VirtualServer } from './virtual-server.ts';

/** What a dispatcher's probes show of the servers, on a network without ICMP. */
export class VirtualProbes {
  readonly #outages = new Map<number, Outages>();

  outagesOf(elementId: number): OutageCount {
    return this.#outages.get(elementId) ?? noOutages;
  }

  ask(servers: readonly VirtualServer[]): void {
    for (const { elementId, node } of servers) {
      const outages = this.#outages.get(elementId) ?? new Outages();
      this.#outages.set(elementId, outages);
      outages.onAsked();
      if (node.alive) outages.onAnswer();
    }
  }
}
