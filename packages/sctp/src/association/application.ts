import type { AssociationHandler } from './association-handler.ts';

/**
 * The application's side of an association. Its handler learns of the end only after it has read all messages, because the peer considers them
 * delivered.
 */
export class Application {
  readonly #hasUnread: () => boolean;
  readonly #abort: (reason: string) => void;
  handler: AssociationHandler | undefined;
  #owesPeerShutdown = false;
  #owedDown: (() => void) | undefined;
  #receivedChunks = 0;
  #acknowledgedChunks = 0;

  /** @param hasUnread whether messages wait until it resumes reading */
  constructor(hasUnread: () => boolean, abort: (reason: string) => void) {
    this.#hasUnread = hasUnread;
    this.#abort = abort;
  }

  /** Calls the handler. If it throws, the association is aborted before the exception reaches the caller. */
  guarded(call: () => void): void {
    let returned = false;
    try {
      call();
      returned = true;
    } finally {
      if (!returned) this.#abort('the application failed');
    }
  }

  /** Compares the counts of chunks with those of the last time. @param isHolding some received data is not delivered yet */
  tellProgress(receivedChunks: number, acknowledgedChunks: number, isHolding: boolean): void {
    const hasReceived = isHolding && receivedChunks !== this.#receivedChunks;
    const isAcknowledged = acknowledgedChunks !== this.#acknowledgedChunks;
    this.#receivedChunks = receivedChunks;
    this.#acknowledgedChunks = acknowledgedChunks;
    if (hasReceived) this.guarded(() => this.handler?.onProgress?.('in'));
    if (isAcknowledged) this.guarded(() => this.handler?.onProgress?.('out'));
  }

  peerShutsDown(): void {
    this.#owesPeerShutdown = true;
    this.tellWhatWaits();
  }

  /** The application has aborted, and gets no notification other than the end. */
  forgetPeerShutdown(): void {
    this.#owesPeerShutdown = false;
  }

  isDown(tell: () => void): void {
    this.#owedDown = tell;
    if (this.#hasUnread()) this.handler?.onOver?.();
    this.tellWhatWaits();
  }

  /** The application may have read the last message. */
  tellWhatWaits(): void {
    if (this.#hasUnread()) return;
    if (this.#owesPeerShutdown) {
      this.#owesPeerShutdown = false;
      this.guarded(() => this.handler?.onPeerShutdown?.());
    }
    const tellDown = this.#owedDown;
    this.#owedDown = undefined;
    tellDown?.();
  }
}
