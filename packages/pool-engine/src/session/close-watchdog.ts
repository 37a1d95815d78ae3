import type { Association } from '../port/association.ts';
import type { Host } from '../port/host.ts';
import { SilenceWatchdog } from './silence-watchdog.ts';

/** Limits a graceful close. The time counts from the peer's last progress, so a slow peer gets all messages, and a stuck one is given up. */
export class CloseWatchdog {
  readonly #association: Association;
  readonly #silence: SilenceWatchdog;
  /** The association's `unreadBytes` at the last progress. The kernel's SCTP reports no progress, so it shows only in this number. */
  #unreadBytes = 0;

  constructor(host: Host, timeoutMs: number, association: Association, onStall: () => void) {
    this.#association = association;
    this.#silence = new SilenceWatchdog(host, timeoutMs, () => {
      if (association.unreadBytes < this.#unreadBytes) this.progressed();
      else onStall();
    });
    this.progressed();
  }

  progressed(): void {
    this.#unreadBytes = this.#association.unreadBytes;
    this.#silence.start();
    this.#silence.heard();
  }

  stop(): void {
    this.#silence.stop();
  }
}
