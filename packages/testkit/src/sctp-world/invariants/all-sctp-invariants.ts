import { Dispatcher } from '../../invariants/dispatcher.ts';
import type { AssociationEnd, EndEvent } from '../association-end.ts';
import { Disturbances } from '../disturbances.ts';
import type { Passage } from '../packet-network.ts';
import type { LossCause } from '../packet-path.ts';
import { boundsOf } from '../sctp-plan.ts';
import type { SctpPlan } from '../sctp-plan.ts';
import type { SctpProcess } from '../sctp-process.ts';
import type { SctpWorld, SctpWorldObserver } from '../sctp-world.ts';
import type { SeenPacket } from '../wire/seen-packet.ts';
import { WireRecord } from '../wire/wire-record.ts';
import type { DataSending } from '../wire/wire-record.ts';
import {
  AcknowledgedInTime,
  AcknowledgedWasReceived,
  HeldWithinLimits,
  ReceiveWindow,
} from './acknowledgement.ts';
import {
  DeliveredInOrder,
  DeliveredIntact,
  DeliveredOnce,
  DeliveredOrReturned,
  NotificationsInOrder,
  ReturnedUnacknowledged,
} from './delivery.ts';
import { AddressLossNoticed, KeepsGoing, PathFailureNoticed, PeerLossNoticed } from './failure-detection.ts';
import {
  AcceptedWasOpened,
  ClosesInOrder,
  EndsForAReason,
  NoHalfOpen,
  NothingLeft,
  OneAssociation,
  ShutdownAfterData,
} from './lifetime.ts';
import type { SctpInvariant } from './sctp-invariant.ts';
import {
  BurstLimit,
  CongestionWindow,
  FastRetransmission,
  LostBeforeNew,
  PacketsWellFormed,
  PatientRetransmission,
} from './sending.ts';

/** All invariants of an SCTP world, which get its events: test/simulation/README.md. */
export class AllSctpInvariants extends Dispatcher<SctpInvariant> implements SctpWorldObserver {
  readonly #wire: WireRecord;
  readonly #disturbances: Disturbances;
  readonly #closing: ClosesInOrder;
  readonly #sent = this.having('onPacketSent');
  readonly #arrived = this.having('onPacketArrived');
  readonly #dataSent = this.having('onDataSent');
  readonly #retransmissionDue = this.having('onFastRetransmissionDue');
  readonly #ends = this.having('onEnd');
  readonly #afterEvent = this.having('afterEvent');
  readonly #ended = this.having('ended');

  constructor(world: SctpWorld, plan: SctpPlan) {
    const wire = new WireRecord(
      () => world.clock.nowMs,
      ({ payloadProtocolId }) => world.book.get(payloadProtocolId)?.isReliable === false,
    );
    const disturbances = new Disturbances(world);
    const view = { world, plan, bounds: boundsOf(plan), wire, disturbances };
    const closing = new ClosesInOrder(view);
    super([
      new PacketsWellFormed(view),
      new AcceptedWasOpened(view),
      new DeliveredIntact(view),
      new DeliveredOnce(view),
      new DeliveredInOrder(view),
      new NotificationsInOrder(view),
      new AcknowledgedWasReceived(view),
      new AcknowledgedInTime(view),
      new CongestionWindow(view),
      new BurstLimit(view),
      new ReceiveWindow(view),
      new LostBeforeNew(view),
      new PatientRetransmission(view),
      new FastRetransmission(view),
      new ShutdownAfterData(view),
      new HeldWithinLimits(view),
      new OneAssociation(view),
      new ReturnedUnacknowledged(view),
      new EndsForAReason(view),
      new KeepsGoing(view),
      new PeerLossNoticed(view),
      new PathFailureNoticed(view),
      new AddressLossNoticed(view),
      new NoHalfOpen(view),
      new DeliveredOrReturned(view),
      new NothingLeft(view),
      closing,
    ]);
    this.#wire = wire;
    this.#disturbances = disturbances;
    this.#closing = closing;
  }

  onPacketSent(by: SctpProcess | undefined, passage: Passage): void {
    for (const invariant of this.#sent) invariant.onPacketSent?.(by, passage);
    if (by === undefined) return;
    this.#wire.packetSent(by, passage, (sending: DataSending) => {
      for (const invariant of this.#dataSent) invariant.onDataSent?.(sending);
    });
  }

  onPacketLost(passage: Passage, cause: LossCause): void {
    this.#disturbances.onPacketLost(passage, cause);
  }

  onPacketArrived(at: SctpProcess, passage: Passage, packet: SeenPacket): void {
    for (const invariant of this.#arrived) invariant.onPacketArrived?.(at, passage, packet);
    const due = this.#wire.packetArrived(at, packet);
    if (due === undefined) return;
    for (const invariant of this.#retransmissionDue) invariant.onFastRetransmissionDue?.(due.end, due.tsn);
  }

  onEnd(end: AssociationEnd, event: EndEvent): void {
    for (const invariant of this.#ends) invariant.onEnd?.(end, event);
  }

  onProcess(process: SctpProcess, change: 'started' | 'killed'): void {
    this.#disturbances.onProcess(process, change);
  }

  afterEvent(process: SctpProcess): void {
    for (const invariant of this.#afterEvent) invariant.afterEvent?.(process);
  }

  /** From now on associations only end by being closed. */
  ending(): void {
    this.#closing.isEnding = true;
  }

  ended(): void {
    for (const invariant of this.#ended) invariant.ended?.();
  }
}
