import type { MessageTransport, PoolHandle } from '@rserpool/wire';

/** Why an element left the handlespace. */
export type RemovalReason =
  /** It deregistered at this registrar. */
  | 'deregistered'
  /** Its registration has expired. */
  | 'expired'
  /** It did not acknowledge a keep-alive. */
  | 'keep-alive-unanswered'
  /** Its association was lost, and it did not come back in time. */
  | 'association-lost'
  /** Its registrar was taken over, and it could not be reached afterwards. */
  | 'adoption-failed'
  /** Users have reported it as unreachable, and the registrar does not ask (`reportsUntilRemoval`). */
  | 'reported'
  /** The access rules no longer let its identity serve the pool. */
  | 'denied'
  /** Its home registrar removed it. */
  | 'removed-by-home'
  /** Its home registrar no longer lists it. */
  | 'unlisted'
  /** It was reported, belongs to a peer, and cannot be reached from here. Removed only from this registrar's copy. */
  | 'unreachable-from-here';

/** Events of a registrar, for its observer. */
export type RegistrarEvent =
  /** Initialization is complete. */
  | { readonly type: 'serving'; readonly mentorId: number | undefined }
  | {
      readonly type: 'registered';
      readonly poolHandle: PoolHandle;
      readonly elementId: number;
      readonly again: boolean;
    }
  | {
      readonly type: 'removed';
      readonly poolHandle: PoolHandle;
      readonly elementId: number;
      readonly homeRegistrarId: number;
      readonly reason: RemovalReason;
    }
  | {
      readonly type: 'home-changed';
      readonly poolHandle: PoolHandle;
      readonly elementId: number;
      readonly fromId: number;
      readonly toId: number;
    }
  /** A request was refused with an error cause. */
  | {
      readonly type: 'rejected';
      readonly request: 'registration' | 'deregistration' | 'resolution';
      readonly poolHandle: PoolHandle;
      readonly causeCode: number;
      readonly from: MessageTransport;
    }
  /**
   * Another registrar, at `transport`, has the same identifier, for example after a copied configuration. `leaving`:
   * this one started later and stops.
   */
  | {
      readonly type: 'identifier-taken';
      readonly registrarId: number;
      readonly transport: MessageTransport;
      readonly leaving: boolean;
    }
  | { readonly type: 'peer-up'; readonly registrarId: number }
  /** `taken-over`: another registrar, or this one, now owns its elements. */
  | { readonly type: 'peer-down'; readonly registrarId: number; readonly reason: 'dead' | 'taken-over' }
  /** This registrar is trying to take over a dead peer. */
  | { readonly type: 'takeover-started'; readonly targetId: number; readonly elements: number }
  /** The target is alive, or another registrar takes it over. */
  | { readonly type: 'takeover-cancelled'; readonly targetId: number }
  /** `byId` is the new home of the target's elements: this registrar or a peer. */
  | {
      readonly type: 'takeover';
      readonly targetId: number;
      readonly byId: number;
      readonly elements: number;
    }
  /** A peer's elements were loaded again, because the checksums differed or messages may have been lost. */
  | { readonly type: 'resynchronised'; readonly registrarId: number; readonly removed: number };
