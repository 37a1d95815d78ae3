import type { Socket } from 'node:net';
import { CLibrary } from './c-library.ts';

const socketLevel = 1;
const lingerOption = 13;
/** Two values of struct linger: on with no time, and off. */
const abortive = new Uint8Array(Int32Array.of(1, 0).buffer);
const orderly = new Uint8Array(Int32Array.of(0, 0).buffer);

/** Node has no public way to a socket's descriptor. */
interface Internals {
  readonly _handle?: { readonly fd?: number } | null;
}

/** Has the kernel reset TCP connections when this process dies, instead of closing them normally. Needs Linux and koffi. */
export class AbortiveClose {
  readonly #library: CLibrary;

  private constructor(library: CLibrary) {
    this.#library = library;
  }

  /** @throws TransportError unavailable without Linux or koffi */
  static async open(): Promise<AbortiveClose> {
    return new AbortiveClose(await CLibrary.open());
  }

  /** Every close by Node goes through `destroy`, which takes the option back. Such a close still delivers all that was written. */
  onDeath(socket: Socket): void {
    this.#setLinger(socket, abortive);
    const destroy = socket.destroy.bind(socket);
    socket.destroy = (...parameters) => {
      this.#setLinger(socket, orderly);
      return destroy(...parameters);
    };
  }

  /** Linux accepts the option for every open socket. */
  #setLinger(socket: Socket, linger: Uint8Array): void {
    const fd = (socket as Internals)._handle?.fd;
    if (fd !== undefined) this.#library.setOption(fd, socketLevel, lingerOption, linger);
  }
}
