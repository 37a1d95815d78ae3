import { MemoryHub, NodeHost, SctpEndpoint } from '@rserpool/sctp';

class VirtualHost extends NodeHost {
  #nowMs = 0;
  #timers = new Set();
  #random = 1;

  nowMs() {
    return this.#nowMs;
  }

  randomUint32() {
    return (this.#random = (Math.imul(this.#random, 1_664_525) + 1_013_904_223) >>> 0);
  }

  setTimer(delayMs, onExpiry) {
    const timer = { atMs: this.#nowMs + delayMs, onExpiry, cancel: () => this.#timers.delete(timer) };
    this.#timers.add(timer);
    return timer;
  }

  runFor(ms) {
    for (const endMs = this.#nowMs + ms; this.#nowMs < endMs; this.#nowMs++)
      for (const timer of this.#timers) if (timer.atMs <= this.#nowMs && timer.cancel()) timer.onExpiry();
  }
}

/** An association in memory and virtual time, to a server on two networks. Packets to the addresses in `cut` are lost. */
export function twoPaths(addresses, { parameters, routes } = {}) {
  const [host, cut] = [new VirtualHost(), new Set()];
  const hub = new MemoryHub(host, (_packet, _from, to) => (cut.has(to) ? [] : [5]));
  const handler = { onMessage() {}, onDown() {} };
  const [near, far] = [hub.link(addresses), hub.link(['10.0.1.2', '10.0.2.2'])];
  near.routes = routes;
  far.attach(7, new SctpEndpoint(host, far, { port: 7, accept: () => handler }));
  const client = new SctpEndpoint(host, near, { port: 8, parameters });
  near.attach(8, client);
  const association = client.connect({ addresses: ['10.0.1.2'], port: 7 }, handler);
  host.runFor(1_000);
  return { host, cut, association };
}
