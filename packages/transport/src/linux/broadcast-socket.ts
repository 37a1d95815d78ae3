import { readFileSync } from 'node:fs';
import { transportErrorOf } from '../transport-error-of.ts';
import { CLibrary, systemError } from './c-library.ts';
import { linkAddressLayout, packetFamily } from './link-address.ts';
import { MessageCalls } from './message-calls.ts';
import type { Readiness } from './readiness.ts';

const datagramNonBlockingCloseOnExec = 2 | 0x800 | 0x80000;
const maxPayloadBytes = 1_500;
const framesPerTurn = 64;
/** With the padding of struct sockaddr_ll. */
const broadcast = Uint8Array.of(0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0, 0);
const noControl = { level: 0, type: 0, data: new Uint8Array() }; // the kernel skips it

/** Ethernet broadcasts of one EtherType. Unlike a `FrameSocket`, it adds no cost to other traffic. Needs Linux, koffi and CAP_NET_RAW. */
export class BroadcastSocket {
  readonly #library: CLibrary;
  readonly #calls: MessageCalls;
  readonly #socket: number;
  readonly #watch: Readiness;
  #link: Uint8Array | undefined;

  private constructor(library: CLibrary, socket: number, onPayload: (payload: Buffer) => void) {
    this.#library = library;
    this.#calls = new MessageCalls(library, maxPayloadBytes);
    this.#socket = socket;
    this.#watch = library.watch(socket, () => {
      for (let count = 0; count < framesPerTurn; count++) {
        const received = this.#calls.receive(socket);
        if (typeof received === 'number') return;
        onPayload(Buffer.from(received.data));
      }
    });
  }

  /**
   * @param onPayload a short payload can have padding
   * @throws TransportError unavailable without Linux or koffi, permission-denied without CAP_NET_RAW
   */
  static async open(onPayload: (payload: Buffer) => void): Promise<BroadcastSocket> {
    const library = await CLibrary.open();
    const socket = library.socket(packetFamily, datagramNonBlockingCloseOnExec, 0);
    if (socket < 0) throw transportErrorOf('socket for broadcasts', systemError('socket', socket));
    return new BroadcastSocket(library, socket, onPayload);
  }

  /** Call it again after the interface has been recreated. @throws Error if there is no such interface */
  bind(interfaceName: string, etherType: number): void {
    const interfaceIndex = Number(readFileSync(`/sys/class/net/${interfaceName}/ifindex`, 'utf8'));
    const head = linkAddressLayout.encode({
      family: packetFamily,
      protocol: etherType,
      interfaceIndex,
      length: 6,
    });
    this.#link = Buffer.concat([head, broadcast]);
    const result = this.#library.bind(this.#socket, this.#link);
    if (result < 0) throw systemError('bind', result);
  }

  /** What cannot be sent is lost. */
  send(payload: Uint8Array): void {
    if (this.#link !== undefined) this.#calls.send(this.#socket, payload, noControl, 0, this.#link);
  }

  close(): void {
    this.#link = undefined;
    this.#watch.close();
    this.#library.close(this.#socket);
  }
}
