import type { VirtualNode } from '@rserpool/virtual-network';
import type { SipAddress } from '../src/sessions/address.ts';
import type { Flow } from '../src/sessions/sip/flows.ts';
import type { CallWorld } from './call-world.ts';

const delayMs = 5;

/** A program with a TCP connection. */
export interface ConnectionEnd {
  readonly node: VirtualNode;
  onData(data: Uint8Array, connection: VirtualConnection): void;
  onEnd(connection: VirtualConnection): void;
}

/** A TCP connection or WebSocket from a phone to a dispatcher. It loses nothing, until it ends. */
export class VirtualConnection implements Flow {
  readonly peer: SipAddress & { readonly connection: string };
  readonly isOpened = false;
  readonly dispatcher: ConnectionEnd;
  isOpen = true;
  readonly #world: CallWorld;
  readonly #phone: ConnectionEnd;

  constructor(world: CallWorld, from: SipAddress, phone: ConnectionEnd, dispatcher: ConnectionEnd) {
    this.#world = world;
    this.peer = { transport: 'tcp', ...from, connection: String(++world.connectionCount) };
    this.#phone = phone;
    this.dispatcher = dispatcher;
  }

  send(data: Uint8Array, sender: ConnectionEnd): void {
    const receiver = sender === this.#phone ? this.dispatcher : this.#phone;
    const arrive = (): void => {
      if (this.isOpen) receiver.onData(data, this);
    };
    this.#world.clock.setTimer(delayMs, arrive, receiver.node);
  }

  /** What is under way is lost. */
  end(): void {
    if (!this.isOpen) return;
    this.isOpen = false;
    for (const end of [this.#phone, this.dispatcher])
      this.#world.clock.setTimer(delayMs, () => end.onEnd(this), end.node);
  }
}
