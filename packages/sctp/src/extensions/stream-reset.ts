import { Alarm } from '../association/alarm.ts';
import { checkStream } from '../association/check-outgoing.ts';
import { usableExtension } from '../association/extension.ts';
import type { AttachedExtension, ExtendedAssociation, UsableExtension } from '../association/extension.ts';
import type { Path } from '../association/path.ts';
import { isLaterTsn, nextTsn, previousTsn } from '../association/serial-number.ts';
import { ChunkType } from '../chunks/chunk-type.ts';
import { decodeReConfig, reConfigSizeBytes, writeReConfig } from '../chunks/re-config.ts';
import type { PacketReader } from '../packet/packet-reader.ts';
import type { ReConfigParameter } from '../parameters/re-config-parameters.ts';

/** Re-configuration Response (RFC 6525 section 4.4). */
const Result = {
  nothingToDo: 0,
  performed: 1,
  denied: 2,
  wrongStream: 3,
  badSequence: 5,
  inProgress: 6,
} as const;

type OutgoingReset = Extract<ReConfigParameter, { kind: 'outgoing-ssn-reset' }>;

/** The result of a requested reset; `unanswered`: the association ended first. */
export type StreamResetOutcome = 'performed' | 'denied' | 'unanswered';

interface PendingReset {
  readonly streamIds: readonly number[];
  readonly onDone: (outcome: StreamResetOutcome) => void;
  /** Absent while the reset waits for earlier data or for an earlier reset. */
  request?: OutgoingReset;
}

/**
 * Resets outgoing streams to stream sequence number 0 (RFC 6525 section 5.1.2), so that a stream can be reused. The other requests of RFC 6525
 * are denied.
 */
export class StreamReset implements AttachedExtension {
  readonly #extended: ExtendedAssociation;
  readonly #pending: PendingReset[] = [];
  readonly #repeat: Alarm;
  /** The path of the last request. */
  #path: Path | undefined;
  #nextRequest: number;
  /** The peer's next request number, and our answer to its last request. */
  #expectedRequest: number;
  #lastResponse: ReConfigParameter | undefined;
  /** A request of the peer that waits for data in flight. */
  #awaited: OutgoingReset | undefined;
  /** Called with the peer's streams that were reset; an empty list means all. On a socket, it comes after the earlier messages were read. */
  onPeerReset: ((streamIds: readonly number[]) => void) | undefined;

  constructor(extended: ExtendedAssociation) {
    this.#extended = extended;
    const { transmitter, receiver } = extended.transfer;
    this.#nextRequest = transmitter.outstanding.firstTsn; // both begin as the TSNs do (section 4.1)
    this.#expectedRequest = nextTsn(receiver.received.cumulativeTsn);
    this.#repeat = new Alarm(extended.block.host, () => this.#onTimeout());
  }

  /**
   * Requests a reset of outgoing streams once everything that was sent on the association has been acknowledged.
   * @param streamIds an empty list means all
   * @throws SctpError stream-out-of-range
   */
  reset(streamIds: readonly number[], onDone: (outcome: StreamResetOutcome) => void = () => undefined): void {
    for (const streamId of streamIds)
      checkStream('reset', streamId, this.#extended.association.outboundStreams);
    this.#extended.transfer.transmitter.queue.hold(); // nothing new until the peer has reset them
    this.#pending.push({
      streamIds: [...streamIds],
      onDone: (outcome) =>
        this.#extended.association.runCallback({ name: 'reset', call: () => onDone(outcome) }),
    });
    if (this.#extended.block.state === 'closed') this.end();
    else this.onProgress();
  }

  onChunk(packet: PacketReader, path: Path): void {
    for (const parameter of decodeReConfig(packet).parameters) {
      if (parameter.kind === 'response') this.#onResponse(parameter.responseSequence, parameter.result);
      else this.#onRequest(parameter, path);
    }
  }

  onProgress(): void {
    const { outstanding, queue } = this.#extended.transfer.transmitter;
    const pending = this.#pending[0];
    if (pending !== undefined && pending.request === undefined && outstanding.size === 0 && queue.isHeld) {
      pending.request = {
        kind: 'outgoing-ssn-reset',
        requestSequence: this.#nextRequest,
        responseSequence: previousTsn(this.#expectedRequest),
        lastAssignedTsn: previousTsn(outstanding.nextTsn),
        streamIds: pending.streamIds,
      };
      this.#nextRequest = nextTsn(this.#nextRequest);
      this.#send();
    }
    this.#performAwaited();
  }

  end(): void {
    this.#repeat.end();
    for (const { onDone } of this.#pending.splice(0))
      this.#extended.block.host.setTimer(0, () => onDone('unanswered'));
  }

  #send(): void {
    const { block } = this.#extended;
    const request = this.#pending[0]?.request;
    if (request === undefined || !block.maySend) return;
    const path = block.paths.forData;
    this.#path = path;
    const chunk = { parameters: [request] };
    block.sendChunk(path, (packet) => writeReConfig(packet, chunk), reConfigSizeBytes(chunk));
    this.#repeat.set(path.timeout.timeoutMs);
  }

  /** Like T3-rtx: after enough unanswered requests the peer counts as lost. */
  #onTimeout(): void {
    const { block } = this.#extended;
    const { parameters, paths, maySend } = block;
    if (!maySend) return;
    const path = this.#path ?? paths.forData;
    const rtoMs = path.timeout.timeoutMs;
    path.timeout.backOff(parameters);
    paths.failed(path, parameters);
    block.countError(path, rtoMs);
    this.#send();
  }

  #onResponse(responseSequence: number, result: number): void {
    const pending = this.#pending[0];
    if (pending?.request?.requestSequence !== responseSequence) return;
    this.#extended.block.errorCount = 0;
    if (result === Result.inProgress) return;
    this.#repeat.clear();
    this.#pending.shift();
    const { transmitter } = this.#extended.transfer;
    const isDone = result === Result.performed || result === Result.nothingToDo;
    if (isDone) transmitter.queue.resetStreams(pending.streamIds);
    transmitter.queue.release();
    transmitter.flush();
    pending.onDone(isDone ? 'performed' : 'denied');
    this.onProgress();
  }

  #onRequest(parameter: Exclude<ReConfigParameter, { kind: 'response' }>, path: Path): void {
    const { requestSequence } = parameter;
    if (requestSequence === previousTsn(this.#expectedRequest) && this.#lastResponse !== undefined) {
      this.#respond(this.#lastResponse, path); // our response was lost (section 5.2.1)
    } else if (requestSequence !== this.#expectedRequest) {
      this.#respond(
        { kind: 'response', responseSequence: requestSequence, result: Result.badSequence },
        path,
      );
    } else if (parameter.kind !== 'outgoing-ssn-reset') {
      this.#conclude(requestSequence, Result.denied, path);
    } else if (parameter.streamIds.some((streamId) => streamId >= this.#extended.block.inboundStreams)) {
      this.#conclude(requestSequence, Result.wrongStream, path);
    } else if (this.#hasAllBefore(parameter)) {
      this.#perform(parameter, path);
    } else {
      this.#awaited = parameter;
      this.#respond({ kind: 'response', responseSequence: requestSequence, result: Result.inProgress }, path);
    }
  }

  #performAwaited(): void {
    const awaited = this.#awaited;
    if (awaited !== undefined && this.#hasAllBefore(awaited))
      this.#perform(awaited, this.#extended.block.paths.forData);
  }

  #hasAllBefore({ lastAssignedTsn }: OutgoingReset): boolean {
    return !isLaterTsn(lastAssignedTsn, this.#extended.transfer.receiver.received.cumulativeTsn);
  }

  #perform({ requestSequence, streamIds }: OutgoingReset, path: Path): void {
    this.#awaited = undefined;
    this.#extended.transfer.receiver.streams.reset(streamIds);
    this.#conclude(requestSequence, Result.performed, path);
    this.#extended.association.runCallback({
      name: 'onPeerReset',
      call: () => this.onPeerReset?.(streamIds),
      order: {
        heldMessages: this.#extended.transfer.receiver.unreadCount,
        hasListener: () => this.onPeerReset !== undefined,
      },
    });
  }

  #conclude(requestSequence: number, result: number, path: Path): void {
    this.#expectedRequest = nextTsn(requestSequence);
    this.#lastResponse = { kind: 'response', responseSequence: requestSequence, result };
    this.#respond(this.#lastResponse, path);
  }

  #respond(response: ReConfigParameter, path: Path): void {
    const chunk = { parameters: [response] };
    this.#extended.block.answer(path, reConfigSizeBytes(chunk), (packet) => writeReConfig(packet, chunk));
  }
}

/** Stream resets (RFC 6525), for the option `extensions` of an endpoint. */
export const streamReset: UsableExtension<StreamReset> = usableExtension(
  { chunkTypes: [ChunkType.reConfig], initParameters: () => ({}) },
  (extended) => new StreamReset(extended),
);
