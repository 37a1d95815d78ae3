import type { SeenData, SeenSack } from './seen-packet.ts';
import { SentOnPath } from './sent-on-path.ts';
import { isAfter, plus } from './tsn.ts';

/** A DATA chunk that is not cumulatively acknowledged, as far as its sender can know. */
export interface SentChunk {
  readonly tsn: number;
  readonly userBytes: number;
  readonly sizeBytes: number;
  /** Its sender may treat it as acknowledged at any time (RFC 3758 section 3.5, A2). */
  readonly mayBeGivenUp: boolean;
  transmissions: number;
  lastSentAtMs: number;
  /** Where it was sent last, and in which packet of that path. */
  path: SentOnPath;
  packetNumber: number;
  /** T3-rtx expirations of its association when it was sent last. */
  timeoutsWhenSent: number;
  /** By SACK chunks since it was sent last (RFC 9260 section 7.2.4). */
  missIndications: number;
  isGapAcknowledged: boolean;
  /** The receiver took back an acknowledgement. */
  wasTakenBack: boolean;
}

const missThreshold = 3;

/** The data that one end has sent, and the acknowledgements that it got: a second implementation of RFC 9260 sections 6.2.1 and 7.2.4, for the checkers. */
export class SentData {
  /** In order of their TSNs. */
  readonly outstanding = new Map<number, SentChunk>();
  /** Up to it everything is acknowledged. */
  cumulativeTsn: number;
  highestTsn: number;
  /** What the peer said last of its receive window. */
  windowBytes: number;
  /** User bytes that were acknowledged cumulatively. */
  acknowledgedBytes = 0;
  /** Set whenever something is sent again that was reported missing: a sender may have left Fast Recovery by a timeout, and entered it again. */
  #fastRecoveryExit: number | undefined;
  /** The peer has reported a duplicate, or acknowledged a packet after a later one. */
  hasSeenDisorder = false;
  readonly #paths = new Map<string, SentOnPath>();

  constructor(initialTsn: number, windowBytes: number) {
    this.cumulativeTsn = plus(initialTsn, -1);
    this.highestTsn = this.cumulativeTsn;
    this.windowBytes = windowBytes;
  }

  /** Those that their sender must wait for. */
  get awaited(): SentChunk[] {
    return [...this.outstanding.values()].filter(({ mayBeGivenUp }) => !mayBeGivenUp);
  }

  /** User bytes that are on their way or lost, without what may have been abandoned. */
  get outstandingUserBytes(): number {
    let bytes = 0;
    for (const { mayBeGivenUp, isGapAcknowledged, userBytes } of this.outstanding.values())
      if (!isGapAcknowledged && !mayBeGivenUp) bytes += userBytes;
    return bytes;
  }

  isNew({ tsn }: Pick<SeenData, 'tsn'>): boolean {
    return isAfter(tsn, this.highestTsn);
  }

  pathTo(address: string): SentOnPath {
    const path = this.#paths.get(address) ?? new SentOnPath();
    this.#paths.set(address, path);
    return path;
  }

  sent(
    { tsn, userBytes, sizeBytes }: SeenData,
    path: SentOnPath,
    nowMs: number,
    timeouts: number,
    mayBeGivenUp = false,
  ): void {
    const known = this.outstanding.get(tsn);
    if (known !== undefined) {
      const mayBeFast = known.missIndications > 0 || timeouts === known.timeoutsWhenSent;
      if (mayBeFast) this.#fastRecoveryExit = this.highestTsn;
      known.path.mayRecover();
      known.path = path;
      known.packetNumber = path.packets;
      known.transmissions += 1;
      known.lastSentAtMs = nowMs;
      known.timeoutsWhenSent = timeouts;
      known.missIndications = 0;
      known.wasTakenBack = false;
    } else if (isAfter(tsn, this.highestTsn)) {
      this.highestTsn = tsn;
      this.outstanding.set(tsn, {
        tsn,
        userBytes,
        sizeBytes,
        mayBeGivenUp,
        path,
        packetNumber: path.packets,
        transmissions: 1,
        lastSentAtMs: nowMs,
        timeoutsWhenSent: timeouts,
        missIndications: 0,
        isGapAcknowledged: false,
        wasTakenBack: false,
      });
    }
  }

  /** FORWARD TSN was sent: what was given up may have been reported missing before, and that begins Fast Recovery. */
  gaveUp(): void {
    for (const path of this.#paths.values()) path.mayRecover();
    this.#fastRecoveryExit = this.highestTsn;
  }

  /**
   * A SACK chunk has arrived.
   * @param timeouts T3-rtx expirations so far: what was sent before one may be marked already, and wait for its turn
   * @returns the first TSN that must be sent again at once (Fast Retransmit); undefined where none is
   */
  acknowledged(sack: SeenSack, timeouts: number, isMultipath: boolean): number | undefined {
    if (sack.duplicates.length > 0) this.hasSeenDisorder = true;
    if (isAfter(this.cumulativeTsn, sack.cumulativeTsn)) return undefined;
    this.windowBytes = sack.windowBytes;
    this.acknowledgedUpTo(sack.cumulativeTsn);
    const newest = this.#readGaps(sack);
    const due = newest === undefined ? undefined : this.#countMisses(newest, timeouts);
    if (isMultipath) return this.#firstOvertaken(timeouts);
    const exit = this.#fastRecoveryExit;
    if (exit !== undefined && !isAfter(exit, sack.cumulativeTsn)) this.#fastRecoveryExit = undefined;
    return exit === undefined ? due : undefined;
  }

  acknowledgedUpTo(tsn: number): void {
    if (!isAfter(tsn, this.cumulativeTsn)) return;
    for (const chunk of this.outstanding.values()) {
      if (isAfter(chunk.tsn, tsn)) break;
      this.#arrived(chunk);
      this.acknowledgedBytes += chunk.userBytes;
      this.outstanding.delete(chunk.tsn);
    }
    this.cumulativeTsn = tsn;
  }

  #arrived(chunk: SentChunk): void {
    if (!chunk.isGapAcknowledged && chunk.path.isLate(chunk)) this.hasSeenDisorder = true;
    chunk.path.acknowledged(chunk);
  }

  /** With multipath, each path finds its own losses and has its own Fast Recovery. */
  #firstOvertaken(timeouts: number): number | undefined {
    const lost = [...this.outstanding.values()].filter(
      (chunk) => !chunk.isGapAcknowledged && chunk.path.isOvertaken(chunk),
    );
    const due = lost.find(
      (chunk) =>
        chunk.path.isNewLoss(chunk) &&
        chunk.timeoutsWhenSent === timeouts &&
        !chunk.mayBeGivenUp &&
        !chunk.wasTakenBack,
    );
    for (const { path } of lost) path.mayRecover();
    return due?.tsn;
  }

  /** @returns the highest TSN that is newly reported */
  #readGaps(sack: SeenSack): number | undefined {
    let newest: number | undefined;
    for (const chunk of this.outstanding.values()) {
      const isReported = isInGap(chunk.tsn, sack);
      if (isReported && !chunk.isGapAcknowledged) newest = chunk.tsn;
      if (isReported) this.#arrived(chunk);
      if (!isReported && chunk.isGapAcknowledged) chunk.wasTakenBack = true;
      chunk.isGapAcknowledged = isReported;
    }
    return newest;
  }

  /**
   * Those before the highest TSN newly acknowledged. The further ones that count in Fast Recovery are left out, since a timeout may have
   * ended it: a sender may be sooner.
   */
  #countMisses(newest: number, timeouts: number): number | undefined {
    let due: number | undefined;
    for (const chunk of this.outstanding.values()) {
      if (!isAfter(newest, chunk.tsn)) break;
      if (chunk.isGapAcknowledged) continue;
      chunk.missIndications += 1;
      const isFirst = chunk.transmissions === 1 && chunk.timeoutsWhenSent === timeouts;
      if (chunk.missIndications !== missThreshold || !isFirst) continue;
      if (chunk.mayBeGivenUp)
        this.#fastRecoveryExit = this.highestTsn; // a loss all the same
      else due ??= chunk.tsn;
    }
    return due;
  }
}

function isInGap(tsn: number, { cumulativeTsn, gaps }: SeenSack): boolean {
  const offset = (tsn - cumulativeTsn) >>> 0;
  return gaps.some(([first, last]) => first <= offset && offset <= last);
}
