import type { Timer } from '@rserpool/pool-engine';
import type { CallQueue } from './call-queue.ts';
import { noOtherServer } from './client-failures.ts';
import type { ClientParts, Searcher, ServerWaiter } from './client-parts.ts';
import type { PendingCall } from './pending-call.ts';

/** The quarantine of the call that is to be sent next. It lasts until that call is sent, ends or is overtaken. */
interface Hold {
  readonly call: PendingCall;
  readonly timer: Timer;
  phase: 'pausing' | 'searching';
}

/**
 * Applies the quarantine to the calls of one session. A suspect is a call that has lost two servers in a row. Before each server, it waits
 * for its pause and for the choice of the spared server.
 *
 * Calls keep their order, so those behind a suspect wait too. Their default timeouts stand still for as long as the quarantine is the
 * reason: during the pause, and while a server is spared and no other has taken the suspect.
 */
export class CallQuarantine implements ServerWaiter {
  readonly #client: ClientParts;
  readonly #session: Pick<Searcher, 'pump' | 'close'>;
  readonly #calls: CallQueue;
  #hold: Hold | undefined;
  /** Defined while the timeouts stand still. */
  #heldSinceMs: number | undefined;
  #heldBeforeMs = 0;

  constructor(client: ClientParts, session: Pick<Searcher, 'pump' | 'close'>, calls: CallQueue) {
    this.#client = client;
    this.#session = session;
    this.#calls = calls;
  }

  /** The servers that the session must not move to. */
  get spared(): number[] {
    return [...new Set(this.#calls.all.flatMap(({ spared }) => spared ?? []))];
  }

  /** For how long the timeouts have stood still, in all. */
  get heldMs(): number {
    const nowMs = this.#client.options.host.nowMs();
    return this.#heldBeforeMs + nowMs - (this.#heldSinceMs ?? nowMs);
  }

  get obstacle(): string | undefined {
    if (this.#hold === undefined || this.#heldSinceMs === undefined) return undefined;
    const suspect = `a call of '${this.#hold.call.order.method}' may be killing its servers`;
    return this.#hold.phase === 'pausing'
      ? `${suspect}, so it pauses before the next one`
      : `${suspect}, so it waits for another server than the one that is spared`;
  }

  /**
   * A stream that has begun runs beside later calls, so they may overtake it. The one whose pause ends first goes first. Otherwise a
   * subscription would be at every server that a later call kills, and a poison subscription would hold up its whole session.
   */
  reorder(): void {
    const nowMs = this.#client.options.host.nowMs();
    const readyAtMs = ({ suspicion }: PendingCall): number => suspicion?.quarantine.pauseEndsAtMs ?? nowMs;
    const streams: PendingCall[] = [];
    let first = this.#calls.next;
    if (first?.mayBeOvertaken !== true) return;
    for (const call of this.#calls.queued) {
      // A new idempotency key must differ from those of the streams with the same method, and only those at the server are compared.
      if (call.suspicion === undefined && streams.some(({ method }) => method === call.method)) break;
      if (readyAtMs(call) < readyAtMs(first)) first = call;
      if (!call.mayBeOvertaken) break;
      streams.push(call);
    }
    this.#calls.makeNext(first);
  }

  /** @param call the one that is to be sent next @returns false if it has to wait, and the session is told when it may go */
  admits(call: PendingCall): boolean {
    if (this.#hold?.call === call) return this.#hold.phase === 'searching';
    this.#endHold();
    const { suspicion } = call;
    if (suspicion === undefined) return true;
    const timer = suspicion.quarantine.hold({
      onPauseEnded: () => {
        hold.phase = 'searching';
        this.#client.setSearching(this, false);
        if (call.spared === undefined) this.#releaseTimeouts();
        this.#session.pump();
      },
      onWaitEnded: () => this.#releaseTimeouts(),
      onNoOtherServer: () => call.giveUp(noOtherServer(call.order.method, suspicion.rule.total === 0)),
    });
    const hold: Hold = { call, timer, phase: 'pausing' };
    this.#hold = hold;
    this.#heldSinceMs = this.#client.options.host.nowMs();
    this.#client.setSearching(this, true);
    for (const queued of this.#calls.queued) queued.holdTimeout();
    return false;
  }

  onAdded(call: PendingCall): void {
    if (this.#heldSinceMs !== undefined) call.holdTimeout();
  }

  /** The call is about to be sent, or has ended. */
  onLeaving(call: PendingCall): void {
    if (this.#hold?.call === call) this.#endHold();
  }

  onRefused(): void {
    // The session's own search meets the same refusal after the pause.
  }

  close(): void {
    this.#session.close();
  }

  #endHold(): void {
    if (this.#hold === undefined) return;
    this.#hold.timer.cancel();
    this.#hold = undefined;
    this.#client.setSearching(this, false);
    this.#releaseTimeouts();
  }

  #releaseTimeouts(): void {
    this.#heldBeforeMs = this.heldMs;
    this.#heldSinceMs = undefined;
    for (const call of this.#calls.queued) call.releaseTimeout();
  }
}
