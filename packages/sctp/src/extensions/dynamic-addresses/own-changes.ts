import { Alarm } from '../../association/alarm.ts';
import type { ControlBlock } from '../../association/control-block.ts';
import type { Path } from '../../association/path.ts';
import type { Transmitter } from '../../association/transmitter.ts';
import { isLaterTsn, nextTsn } from '../../association/serial-number.ts';
import type { ErrorCause } from '../../causes/error-cause.ts';
import type { AsconfAckChunk, AsconfResponse } from '../../chunks/asconf-ack.ts';
import { asconfSizeBytes, writeAsconf } from '../../chunks/asconf.ts';
import type { AsconfChunk, AsconfRequest } from '../../chunks/asconf.ts';
import { ChunkType } from '../../chunks/chunk-type.ts';
import { canReach } from '../../port/address-scope.ts';

/** The result of a requested change. */
export type AddressChangeOutcome =
  | 'performed'
  /** The peer refuses it. */
  | 'denied'
  /** The peer does not support such requests, so no more are sent. */
  | 'unsupported'
  /** The association ended before the peer answered. */
  | 'unanswered';

/** A change of our addresses, for the peer. */
export interface OwnChange {
  readonly kind: AsconfRequest['kind'];
  readonly address: string;
  /** The request says 0.0.0.0: add the source of its packet, or delete all others (RFC 5061 sections 4.2.1 and 4.2.2). */
  readonly isWildcard?: boolean;
  readonly onDone: (outcome: AddressChangeOutcome, causes: readonly ErrorCause[]) => void;
}

/** An unanswered ASCONF chunk. */
interface Outstanding {
  readonly chunk: AsconfChunk;
  /** In the order of its requests. */
  readonly changes: readonly OwnChange[];
  path: Path;
  transmissions: number;
}

/**
 * Requests in one ASCONF chunk, so that it fits into the smallest packet, of 576 bytes, with its AUTH chunk (RFC 5061 section 5.1.1, C5).
 */
const maxRequests = 16;

const wildcard = '0.0.0.0';

/** Sends ASCONF chunks, one at a time: our addresses change (RFC 5061 sections 5.1 and 5.3). */
export class OwnChanges {
  readonly #block: ControlBlock;
  readonly #transmitter: Transmitter;
  readonly #waiting: OwnChange[] = [];
  #outstanding: Outstanding | undefined;
  #nextSequence: number;
  #nextCorrelationId = 1;
  readonly #unsupported = new Set<OwnChange['kind']>();
  /** T-4 RTO. */
  readonly #repeat: Alarm;

  constructor(block: ControlBlock, transmitter: Transmitter) {
    this.#block = block;
    this.#transmitter = transmitter;
    this.#nextSequence = transmitter.outstanding.firstTsn; // both begin as the TSNs do (section 5.1, A2)
    this.#repeat = new Alarm(block.host, () => this.#onTimeout());
  }

  /** Our addresses after all requested changes. */
  get expectedAddresses(): ReadonlySet<string> {
    const expected = new Set(this.#block.localAddresses);
    for (const { kind, address } of [...(this.#outstanding?.changes ?? []), ...this.#waiting]) {
      if (kind === 'add-address') expected.add(address);
      else if (kind === 'delete-address') expected.delete(address);
    }
    return expected;
  }

  /** Changes that are requested in the same turn are sent together. */
  ask(change: OwnChange): void {
    this.#waiting.push(change);
    if (change.kind === 'add-address') this.#block.outsideAddresses.add(change.address);
    if (this.#waiting.length === 1) this.#block.host.setTimer(0, () => this.#proceed());
  }

  onAcknowledgement({ sequence, responses }: AsconfAckChunk): void {
    const outstanding = this.#outstanding;
    if (outstanding?.chunk.sequence === sequence) this.#conclude(outstanding, responses);
    else if (outstanding === undefined && !isLaterTsn(this.#nextSequence, sequence))
      this.#block.events.abortWith([{ code: 'association-aborted-due-to-illegal-asconf-ack' }]); // section 5.3, F0
  }

  /** The peer does not know ASCONF chunks, although it announced them (section 5.1, A9). */
  onPeerError(causes: readonly ErrorCause[]): void {
    const isUnknown = causes.some(
      (cause) => cause.code === 'unrecognized-chunk-type' && cause.chunk[0] === ChunkType.asconf,
    );
    if (!isUnknown) return;
    for (const kind of ['add-address', 'delete-address', 'set-primary-address'] as const)
      this.#unsupported.add(kind);
    this.#repeat.clear();
    const outstanding = this.#outstanding;
    this.#outstanding = undefined;
    for (const change of outstanding?.changes ?? []) this.#done(change, 'unsupported', causes);
    this.#proceed();
  }

  end(): void {
    this.#repeat.end();
    const changes = [...(this.#outstanding?.changes ?? []), ...this.#waiting];
    this.#outstanding = undefined;
    this.#waiting.length = 0;
    for (const { onDone } of changes) this.#block.host.setTimer(0, () => onDone('unanswered', []));
  }

  /** Sends all waiting changes in the next chunk, unless one is unanswered (section 5.1, A1 to A4). */
  #proceed(): void {
    if (this.#outstanding !== undefined) return;
    const changes = this.#nextChanges();
    if (changes.length === 0) return;
    const requests = changes.map(({ kind, address, isWildcard = false }) => {
      const correlationId = this.#nextCorrelationId;
      this.#nextCorrelationId = nextTsn(correlationId);
      return { kind, address: isWildcard ? wildcard : address, correlationId };
    });
    const chunk = { sequence: this.#nextSequence, address: this.#knownAddress(changes), requests };
    this.#nextSequence = nextTsn(this.#nextSequence);
    this.#outstanding = { chunk, changes, path: this.#block.paths.forData, transmissions: 0 };
    for (const { kind, address } of changes) if (kind === 'delete-address') this.#leave(address);
    this.#send(this.#outstanding);
  }

  /**
   * An address of ours that the peer knows, if possible one that stays. By it the peer finds the association when the packet has a new source
   * (section 5.3.2).
   */
  #knownAddress(changes: readonly OwnChange[]): string {
    if (changes.some(({ isWildcard }) => isWildcard === true)) return wildcard;
    const { localAddresses } = this.#block;
    const kept = localAddresses.find(
      (own) => !changes.some(({ kind, address }) => kind === 'delete-address' && address === own),
    );
    return kept ?? localAddresses[0] ?? wildcard;
  }

  /** We no longer send from this address, but packets may still arrive there (section 5.3, F4). */
  #leave(address: string): void {
    const { outsideAddresses, link, localAddresses, paths } = this.#block;
    outsideAddresses.add(address);
    this.#block.goneAddresses = this.#block.goneAddresses.filter((other) => other !== address);
    const changed = paths.changeLocalAddresses(localAddresses.filter((other) => other !== address));
    if (!link.localAddresses.includes(address)) this.#resend(changed);
  }

  /** From now on we send from this address too (section 5.3, F2). */
  #use(address: string): void {
    const { outsideAddresses, localAddresses, paths } = this.#block;
    outsideAddresses.delete(address);
    if (!localAddresses.includes(address))
      this.#resend(paths.changeLocalAddresses([...localAddresses, address]));
  }

  /** For paths whose packets left from an address that no longer existed. */
  #resend(paths: readonly Path[]): void {
    for (const path of paths) this.#transmitter.resend(path, path);
  }

  /** The waiting changes, without those that have become impossible because the peer has refused an address since (section 5.3, F5). */
  #nextChanges(): OwnChange[] {
    const changes: OwnChange[] = [];
    const own = new Set([...this.#block.localAddresses, ...this.#block.goneAddresses]);
    while (changes.length < maxRequests) {
      const change = this.#waiting.shift();
      if (change === undefined) break;
      const { kind, address, onDone } = change;
      const isOwn = own.has(address);
      const isPossible = kind === 'add-address' || (isOwn && (kind !== 'delete-address' || own.size > 1));
      if (isPossible && !this.#unsupported.has(kind)) {
        changes.push(change);
        if (kind === 'add-address') own.add(address);
        else if (kind === 'delete-address') own.delete(address);
      } else this.#block.host.setTimer(0, () => onDone(isPossible ? 'unsupported' : 'denied', []));
    }
    return changes;
  }

  #send(outstanding: Outstanding): void {
    const { chunk, path } = outstanding;
    const block = this.#block;
    if (block.state === 'shutdown-ack-sent') return; // section 5.1.1, C4
    const packet = block.packet(path, block.remoteTag, asconfSizeBytes(chunk));
    writeAsconf(packet, chunk);
    block.send(path, packet, this.#sourceFor(outstanding));
    outstanding.transmissions += 1;
    this.#repeat.set(path.timeout.timeoutMs);
  }

  /**
   * The source address: first that of the path, then others that the peer knows or that the chunk adds (section 5.3, F1 and F6). If we have lost
   * all of these, one that is still to be added. Each transmission tries the next one.
   */
  #sourceFor({ changes, path, transmissions }: Outstanding): string {
    const { link, localAddresses } = this.#block;
    const expected = [...this.expectedAddresses];
    const added = expected.filter((own) =>
      changes.some((change) => change.kind === 'add-address' && change.address === own),
    );
    const usable = (addresses: readonly string[]): string[] =>
      addresses.filter((own) => link.localAddresses.includes(own) && canReach(own, path.address));
    const isOwn = localAddresses.includes(path.localAddress);
    const known = usable([...new Set([...(isOwn ? [path.localAddress] : []), ...localAddresses, ...added])]);
    const sources = known.length > 0 ? known : usable(expected);
    return sources[transmissions % sources.length] ?? path.localAddress;
  }

  /** Section 5.1, B1 to B5. */
  #onTimeout(): void {
    const outstanding = this.#outstanding;
    if (outstanding === undefined) return;
    const { parameters, paths } = this.#block;
    const { path } = outstanding;
    const rtoMs = path.timeout.timeoutMs;
    path.timeout.backOff(parameters);
    paths.failed(path, parameters);
    this.#block.countError(path, rtoMs);
    if (this.#block.state === 'closed') return;
    const isPath = paths.get(path.address) === path;
    outstanding.path = (isPath ? paths.bestOther(path) : undefined) ?? paths.forData;
    this.#send(outstanding);
  }

  /** Section 5.1, A5 to A8. */
  #conclude(
    { changes, chunk, path, transmissions }: Outstanding,
    responses: readonly AsconfResponse[],
  ): void {
    this.#outstanding = undefined;
    this.#repeat.clear();
    this.#block.errorCount = 0;
    if (transmissions === 1 && path.state !== 'unconfirmed') this.#block.paths.heard(path);
    const responseTo = new Map(responses.map((response) => [response.correlationId, response]));
    let hasFailed = false;
    for (const [index, { correlationId }] of chunk.requests.entries()) {
      const change = changes[index];
      const response = responseTo.get(correlationId);
      if (response?.kind === 'error') hasFailed = true;
      if (change === undefined) continue;
      if (response?.kind === 'success' || (response === undefined && !hasFailed))
        this.#done(change, 'performed');
      else this.#refused(change, response?.kind === 'error' ? response.causes : []);
    }
    this.#proceed();
  }

  #refused(change: OwnChange, causes: readonly ErrorCause[]): void {
    const isUnknown = causes.some(({ code }) => code === 'unrecognized-parameters');
    if (isUnknown) {
      // Section 5.3, F3a and F3b.
      const isPrimary = change.kind === 'set-primary-address';
      for (const kind of isPrimary ? [change.kind] : (['add-address', 'delete-address'] as const))
        this.#unsupported.add(kind);
    }
    this.#done(change, isUnknown ? 'unsupported' : 'denied', causes);
  }

  #done(change: OwnChange, outcome: AddressChangeOutcome, causes: readonly ErrorCause[] = []): void {
    const { kind, address, onDone } = change;
    const isDone = outcome === 'performed';
    const isOurs = (kind === 'add-address' && isDone) || (kind === 'delete-address' && !isDone);
    if (isOurs) this.#use(address);
    onDone(outcome, causes);
  }
}
