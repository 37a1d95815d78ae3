import { isIP } from 'node:net';
import { addressText } from '../../sessions/address.ts';
import type { SipServer } from '../../sessions/call.ts';
import type { CallTableEvents } from '../../sessions/call-table.ts';
import { hostFor } from '../../sessions/protocol.ts';
import type { Protocol } from '../../sessions/protocol.ts';
import { MediaTimeout } from '../../sessions/sip/media-timeout.ts';
import { SipProtocol } from '../../sessions/sip/sip-protocol.ts';
import { WarnedServers } from '../../warned-servers.ts';
import type { DataPlane, DataPlaneContext, DataPlaneOptions, Transmitter } from '../data-plane.ts';
import { KernelFlows, sampleSeconds } from '../linux/kernel-flows.ts';
import { MediaPorts } from './media-ports.ts';

/** The sockets through which a relayed protocol gets its messages. */
export interface Signalling {
  readonly protocol: Protocol;
  /** @param isWanted ends it early @param onBound called as soon as the addresses are this process's */
  listen(isWanted: () => boolean, onBound: () => Promise<void>): Promise<void>;
  /** Frees the ports, and keeps the connections. */
  stopListening(): void;
  close(): void;
}

type SignallingClass = new (
  context: DataPlaneContext,
  takePorts: Transmitter['takePorts'],
  events: CallTableEvents,
) => Signalling;

/** Relays signalling in this process, and streams too unless the kernel does. */
export class RelayPlane implements DataPlane {
  readonly protocol: Protocol;
  readonly blindMs: number;
  readonly returnHost: string;
  readonly #options: DataPlaneOptions;
  readonly #signalling: Signalling;
  readonly #timeout: MediaTimeout | undefined;
  /** Addresses of unusable servers that have been logged. */
  readonly #unusable = new WarnedServers();
  #kernel: KernelFlows | undefined;
  /** While it serves. */
  #media: MediaPorts | undefined;

  constructor(context: DataPlaneContext, Sockets: SignallingClass) {
    const { options } = context;
    this.#options = options;
    this.#signalling = new Sockets(context, () => this.#media?.take(), {
      onCall: (call) => {
        context.onCall(call);
        this.#kernel?.update(call);
        this.#timeout?.onCall(call);
        for (const { port } of call.streams) this.#media?.keep(port);
      },
      onCallGone: (call) => {
        context.onCallGone(call);
        this.#kernel?.counters.forget(call);
        this.#timeout?.onCallGone(call);
      },
      onPortsFree: (port) => {
        this.#media?.close(port);
        this.#kernel?.removeStream(port);
      },
      onCallEnded: (call, { packets }) => {
        if (this.#kernel === undefined) context.onCallEnded(call, packets);
        else
          void this.#kernel.counters
            .withForwarded(call, packets)
            .then((all) => context.onCallEnded(call, all));
      },
    });
    this.protocol = this.#signalling.protocol;
    this.blindMs = options.dataPlane === 'kernel' ? 1_000 * sampleSeconds : 0;
    this.returnHost = hostFor('server', options);
    if (options.mediaTimeoutMs !== undefined && this.protocol instanceof SipProtocol)
      this.#timeout = new MediaTimeout(this.protocol, options.mediaTimeoutMs, this.blindMs);
  }

  async open(): Promise<void> {
    const { dataPlane, address } = this.#options;
    const { host } = this.protocol;
    if (dataPlane === 'kernel')
      this.#kernel = await KernelFlows.open(address.host, this.returnHost, host.log.bind(host));
  }

  serve(isWanted: () => boolean): Promise<void> {
    const { address, reuseAddress = false, mediaPorts: [first, last] = [20_000, 59_999] } = this.#options;
    const { host, calls, refusals } = this.protocol;
    this.#kernel?.refresh(); // an interface may have come back a moment ago
    return this.#signalling.listen(isWanted, () => {
      const inUse = calls.live().flatMap(({ streams }) => streams.map(({ port }) => port));
      const ports = {
        address,
        innerHost: this.returnHost,
        first,
        last,
        reuseAddress,
        inUse,
        startsAnywhere: host.mayLackCalls() || host.addressState() !== 'own',
      };
      this.#media = new MediaPorts(ports, (port, from) => {
        const onward = host.isActive() ? calls.route(port, from, host.isTrunk) : undefined;
        if (onward === undefined) refusals.drop('stray-media', from);
        return onward;
      });
      return this.#media.takeOver();
    });
  }

  stopListening(): void {
    // First, since the other dispatcher opens them as soon as it gets the port for signalling.
    this.#media?.closeAll();
    this.#media = undefined;
    this.#signalling.stopListening();
  }

  standBy(): void {
    this.stopListening();
    this.#signalling.close();
  }

  close(): void {
    this.#kernel?.close();
  }

  usable(servers: readonly SipServer[]): readonly SipServer[] {
    return servers.filter((server) => {
      const reason = this.#whyUnusable(server);
      if (reason === undefined) return true;
      const address = addressText(server);
      if (this.#unusable.add(address))
        this.protocol.host.log('warn', `a server gets no calls, since ${reason}`, { server: address });
      return false;
    });
  }

  #whyUnusable({ host, port }: SipServer): string | undefined {
    const { address } = this.#options;
    const family = isIP(this.returnHost);
    if (isIP(host) !== family) return `it has no IPv${family} address: give it one, or use --inner-address`;
    const isDispatcher = port === address.port && (host === address.host || host === this.returnHost);
    return isDispatcher ? "it has the dispatcher's own address" : undefined;
  }
}
