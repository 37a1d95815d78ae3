import type { MessageTransport } from '@rserpool/wire';
import { VirtualClock, VirtualNetwork, VirtualTransport } from '@rserpool/virtual-network';
import type { VirtualNode } from '@rserpool/virtual-network';
import { PartnerLink } from '../src/recovery/partner-link.ts';
import { Partnership } from '../src/recovery/partnership.ts';
import type { Call } from '../src/sessions/call.ts';
import { CallTable } from '../src/sessions/call-table.ts';
import { own, phone, servers } from './signalling.ts';
import { noEvents } from './test-host.ts';

export const addresses = ['10.0.0.3', '10.0.0.4'] as const;
export const at = (address: string): MessageTransport => ({
  protocol: 'tcp',
  port: 7_000,
  use: 'data',
  addresses: [address],
});

export function call(id: string): Call {
  const [server = { elementId: 0, ...own }] = servers;
  return {
    ...{ id, state: 'established', server, client: phone, clientTag: 'a', serverTag: 'b', serverUri: 'c' },
    ...{ streams: [{ port: 20_000, client: { rtp: phone }, server: {} }], request: [['CSeq', '1 INVITE']] },
  };
}

/** A dispatcher without calls of its own. */
class Half {
  readonly calls: CallTable;
  readonly reasons: string[] = [];
  readonly node: VirtualNode;
  readonly partnership: Partnership;
  isUnplugged: boolean;
  obstacle: string | undefined;

  constructor(
    network: VirtualNetwork,
    transport: VirtualTransport,
    index: 0 | 1,
    isUnplugged = false,
    takeoverMs?: number,
  ) {
    this.isUnplugged = isUnplugged;
    this.node = network.node(addresses[index]);
    const host = this.node.host();
    const port = transport.port(this.node);
    this.calls = new CallTable(host, {
      ...noEvents,
      onCall: (changed) => this.partnership.replication.onCall(changed),
      onCallGone: ({ id }) => this.partnership.replication.onCallGone(id),
    });
    this.partnership = new Partnership(host, { id: 1 + index, takeoverMs }, this.calls, {
      onActive: (reason) => this.reasons.push(reason),
      onStandby: (reason) => this.reasons.push(reason),
      send: (message) => link.send(message),
    });
    const link = new PartnerLink(host, port, at(addresses[index === 0 ? 1 : 0]), this.partnership);
    void port.listen(at(addresses[index]), link.accept);
    const probe = (): void => {
      if (!this.isUnplugged) this.partnership.onAnswer();
      host.setTimer(200, probe);
    };
    probe();
  }

  get ids(): readonly string[] {
    return [...this.calls.walk()].map(({ id }) => id);
  }

  /** Whether anybody would notice that it serves. */
  get isReachable(): boolean {
    return this.node.alive && !this.node.holding && !this.isUnplugged;
  }

  /** Whether it would answer clients now. */
  get serves(): boolean {
    return this.isReachable && this.partnership.isActive();
  }
}

export class Pair {
  readonly clock: VirtualClock;
  readonly network: VirtualNetwork;
  readonly transport = new VirtualTransport();
  readonly halves: [Half, Half];
  readonly #takeoverMs: readonly number[];

  constructor(seed: number, takeoverMs: readonly number[] = []) {
    this.#takeoverMs = takeoverMs;
    this.clock = new VirtualClock(seed);
    this.network = new VirtualNetwork(this.clock, {
      failureDetectionMs: 400 + Math.max(300, ...takeoverMs),
      connectTimeoutMs: 500,
    });
    this.halves = [this.start(0), this.start(1)];
  }

  start(index: 0 | 1, isUnplugged = false): Half {
    return new Half(this.network, this.transport, index, isUnplugged, this.#takeoverMs[index]);
  }

  /** Pulls a network cable, or puts it back. */
  plug(half: Half, state: 'in' | 'out'): void {
    half.isUnplugged = state === 'out';
    if (half.isUnplugged) this.network.cut(...addresses);
    else if (this.halves.every(({ isUnplugged }) => !isUnplugged)) this.network.heal(...addresses);
  }

  async runFor(durationMs: number): Promise<void> {
    await Promise.resolve(); // `listen` has resolved
    this.clock.runFor(durationMs);
  }

  get serving(): readonly Half[] {
    return this.halves.filter(({ serves }) => serves);
  }
}
