import { writeShutdownAck } from '../chunks/shutdown-ack.ts';
import { writeShutdownComplete } from '../chunks/shutdown-complete.ts';
import { shutdownSizeBytes, writeShutdown } from '../chunks/shutdown.ts';
import { chunkHeaderBytes } from '../packet/packet-layout.ts';
import type { PacketWriter } from '../packet/packet-writer.ts';
import { Alarm } from './alarm.ts';
import type { ControlBlock } from './control-block.ts';
import type { Path } from './path.ts';
import type { Receiver } from './receiver.ts';
import type { Transmitter } from './transmitter.ts';

/** The graceful shutdown (RFC 9260 section 9.2). */
export class Shutdown {
  readonly #block: ControlBlock;
  readonly #transmitter: Transmitter;
  readonly #receiver: Receiver;
  readonly #onClosed: () => void;
  /** T2-shutdown. */
  readonly #retransmission: Alarm;
  /** T5-shutdown-guard. */
  readonly #guard: Alarm;
  #transmissions = 0;
  #path: Path | undefined;

  constructor(block: ControlBlock, transmitter: Transmitter, receiver: Receiver, onClosed: () => void) {
    this.#block = block;
    this.#transmitter = transmitter;
    this.#receiver = receiver;
    this.#onClosed = onClosed;
    this.#retransmission = new Alarm(block.host, () => this.#onTimeout());
    this.#guard = new Alarm(block.host, () => block.events.abortWith([]));
  }

  /** The application wants to end. */
  begin(): void {
    if (this.#block.state !== 'established') return;
    this.#block.state = 'shutdown-pending';
    this.#proceedWhenDone();
  }

  /** Something was acknowledged or abandoned, and may have been the last outstanding data. The peer learns of abandoned data before the shutdown. */
  proceed(): void {
    if (this.#transmitter.outstanding.size === 0) this.#proceedWhenDone();
  }

  /** A SHUTDOWN chunk, whose acknowledgement has been processed. @param path where it came from. @returns whether the peer's end is news */
  onShutdown(path: Path): boolean {
    const { state } = this.#block;
    if (state === 'shutdown-sent') this.#acknowledge();
    if (state === 'shutdown-ack-sent') this.#send(this.#block.answerPath(path)); // section 6.4: our answer was lost elsewhere
    if (state === 'shutdown-received') this.proceed(); // it acknowledges as a SACK chunk does
    if (state !== 'established' && state !== 'shutdown-pending') return false;
    this.#block.state = 'shutdown-received';
    this.#proceedWhenDone();
    return true;
  }

  onShutdownAck(path: Path): void {
    const { state } = this.#block;
    if (state !== 'shutdown-sent' && state !== 'shutdown-ack-sent') return;
    this.#block.sendChunk(this.#block.answerPath(path), (packet) =>
      writeShutdownComplete(packet, { tagIsReflected: false }),
    );
    this.#onClosed();
  }

  onShutdownComplete(): void {
    if (this.#block.state === 'shutdown-ack-sent') this.#onClosed();
  }

  /** A packet with DATA came although we have sent SHUTDOWN: the peer has not seen it yet. */
  onData(): void {
    if (this.#block.state !== 'shutdown-sent') return;
    this.#transmissions = 0;
    this.#send();
  }

  /** An INIT came in SHUTDOWN-ACK-SENT: our SHUTDOWN ACK or its SHUTDOWN COMPLETE was lost. */
  repeat(): void {
    this.#send();
  }

  end(): void {
    this.#retransmission.end();
    this.#guard.end();
  }

  #proceedWhenDone(): void {
    if (!this.#transmitter.isDone) return;
    if (this.#block.state === 'shutdown-pending') {
      this.#block.state = 'shutdown-sent';
      this.#guard.set(5 * this.#block.parameters.rtoMaxMs);
      this.#send();
    } else if (this.#block.state === 'shutdown-received') {
      this.#acknowledge();
    }
  }

  #acknowledge(): void {
    this.#block.state = 'shutdown-ack-sent';
    this.#transmissions = 0;
    this.#send();
  }

  #send(path = this.#block.paths.forData): void {
    const block = this.#block;
    this.#path = path;
    this.#sendChunk(path);
    this.#retransmission.set(block.paths.timeoutMs(path, block.parameters));
  }

  /** Paths that took turns would each start with a short timeout, and use up the count sooner. So all are tried at once, at the pace of the first. */
  #sendOnAllPaths(first: Path): void {
    for (const path of this.#block.paths.all)
      if (path !== first && path.state !== 'unconfirmed') this.#sendChunk(path);
    this.#send(first);
  }

  #sendChunk(path: Path): void {
    const block = this.#block;
    if (block.state === 'shutdown-ack-sent') block.answer(path, chunkHeaderBytes, writeShutdownAck);
    else block.sendChunk(path, (packet) => this.#writeShutdown(packet));
  }

  /** A SHUTDOWN chunk reports neither gaps nor the window. A peer that still has much to send needs both. */
  #writeShutdown(packet: PacketWriter): void {
    const { received, acknowledgement } = this.#receiver;
    if (acknowledgement.isPending || acknowledgement.windowIsNews || received.hasGaps)
      acknowledgement.write(packet, shutdownSizeBytes);
    writeShutdown(packet, { cumulativeTsn: received.cumulativeTsn });
  }

  #onTimeout(): void {
    const { parameters, paths } = this.#block;
    const path = this.#path ?? paths.primary;
    path.timeout.backOff(parameters);
    paths.failed(path, parameters);
    this.#transmissions += 1;
    if (this.#transmissions > parameters.associationMaxRetransmissions) this.#block.events.peerIsLost();
    else if (this.#block.patience.isByTime) this.#sendOnAllPaths(path);
    else this.#send(paths.bestOther(path)); // as a DATA chunk that timed out (section 6.4)
  }
}
