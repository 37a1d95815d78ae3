/** The open calls of a pool or a session, which its `close` fails. */
export class CallGroup {
  readonly #parent: CallGroup | undefined;
  readonly #closing = new AbortController();
  /** Not listeners of the signal, since Node warns of more than ten. */
  readonly #members = new Set<(reason: unknown) => void>();

  /** @param parent the group of a session's pool */
  constructor(parent?: CallGroup) {
    this.#parent = parent;
  }

  /** Calls back at once if this group or its parent is closed. */
  add(onClose: (reason: unknown) => void): void {
    this.#members.add(onClose);
    this.#parent?.add(onClose);
    if (this.#closing.signal.aborted) onClose(this.#closing.signal.reason);
  }

  delete(onClose: (reason: unknown) => void): void {
    this.#members.delete(onClose);
    this.#parent?.delete(onClose);
  }

  close(): void {
    this.#closing.abort();
    for (const onClose of this.#members) onClose(this.#closing.signal.reason);
  }
}
