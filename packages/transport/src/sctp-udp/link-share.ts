import { clearTimeout, setTimeout } from '@rserpool/runtime';

/** A link that can be shared. With `unref`, it does not keep the process alive while nobody uses it. */
interface Shareable {
  ref?(): void;
  unref?(): void;
  close(): void;
}

/** A link for several endpoints. It is open as long as one of them uses it, and can stay open for some time afterwards. */
export class LinkShare<Link extends Shareable> {
  readonly #open: () => Link;
  readonly #lingerMs: number;
  #link: Link | undefined;
  #users = 0;
  #closing: NodeJS.Timeout | undefined;

  /**
   * @param lingerMs how long it stays open afterwards, without keeping the process alive. During this time it still answers peers that
   * retransmit their last packets
   */
  constructor(open: () => Link, lingerMs: number) {
    this.#open = open;
    this.#lingerMs = lingerMs;
  }

  /** @throws SctpError if it cannot be opened */
  take(): Link {
    clearTimeout(this.#closing);
    const link = (this.#link ??= this.#open());
    if (this.#users === 0) link.ref?.();
    this.#users += 1;
    return link;
  }

  giveBack(): void {
    this.#users -= 1;
    if (this.#users > 0) return;
    this.#link?.unref?.();
    if (this.#lingerMs === 0) this.#close();
    else this.#closing = setTimeout(() => this.#close(), this.#lingerMs).unref();
  }

  #close(): void {
    this.#link?.close();
    this.#link = undefined;
  }
}
