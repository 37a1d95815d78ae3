import type { SipAddress } from '../src/sessions/address.ts';
import { Flows, listenerOf } from '../src/sessions/sip/flows.ts';
import type { Flow } from '../src/sessions/sip/flows.ts';
import { Scene } from './scene.ts';
import type { Sent } from './signalling.ts';

let connectionCount = 0;

/** A dispatcher with connections. Those that it opens work until they are ended. */
export class ConnectedScene extends Scene {
  /** Where it has opened connections to. */
  readonly opened: SipAddress[];
  readonly #flows: Flows<Flow>;

  constructor(options: ConstructorParameters<typeof Scene>[0] = {}) {
    const flows = new Flows<Flow>();
    const opened: SipAddress[] = [];
    const flowTo = (peer: SipAddress): SipAddress | undefined => {
      const listener = flows.find(peer) === undefined ? listenerOf(peer) : undefined;
      if (listener !== undefined) {
        const flow = { peer: { ...listener, connection: `o${++connectionCount}` }, isOpened: true };
        flows.add(flow);
        opened.push(flow.peer);
      }
      return flows.find(peer)?.peer;
    };
    super(options, { flowTo, isConnected: (peer) => flows.find(peer) !== undefined });
    this.#flows = flows;
    this.opened = opened;
  }

  /** A peer opens a connection. */
  connect(from: SipAddress): SipAddress {
    const peer: SipAddress = { transport: 'tcp', ...from, connection: `a${++connectionCount}` };
    this.#flows.add({ peer, isOpened: false });
    return peer;
  }

  /** @returns what the dispatcher sends until a moment later */
  disconnect(peer: SipAddress, wasOpen = true): readonly Sent[] {
    const flow = this.#flows.find(peer);
    if (flow?.peer.connection === undefined) throw new Error('there is no such connection');
    this.sent.length = 0;
    this.#flows.delete(flow);
    this.dispatcher.onConnectionEnded(flow.peer.connection, wasOpen);
    this.clock.runFor(2);
    return [...this.sent];
  }

  /** A dispatcher that has taken over from this one. */
  successor(): ConnectedScene {
    const next = new ConnectedScene();
    next.servers = this.servers;
    for (const call of this.replicated.values()) next.dispatcher.calls.copy(call);
    next.dispatcher.onActive();
    next.dispatcher.onListening();
    return next;
  }
}
