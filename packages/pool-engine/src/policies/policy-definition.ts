import type { Policy, PolicyName } from '@rserpool/wire';
import type { Host } from '../port/host.ts';

/** A policy whose values the wire format defines. */
export type StandardPolicyName = Exclude<PolicyName, 'other'>;

/** What a policy knows about a pool element. */
export interface PolicyMember {
  /** A small integer that is unique in the pool and is reused after the element has left. Serves as an array index. */
  readonly slot: number;
  readonly elementId: number;
  /** The element's values for the pool's policy, as on the wire: 0xffffffff is full load. */
  readonly policy: Policy;
  /** Distance to the element in milliseconds, as its registrar measured it. */
  readonly distanceMs: number;
  /**
   * Counts how often the policy has selected the element since its last registration or re-registration, which reset it
   * to 0 (RFC 5356 section 5.2.2).
   */
  degradationCounter: number;
}

/**
 * The elements of one pool in the order of its policy. It lives as long as the pool. Methods may be called in any
 * order, and their time should hardly grow with the pool.
 */
export interface PolicyOrder<M extends PolicyMember> {
  /** A new element. */
  add(member: M): void;
  /** An element's `policy`, `distanceMs` or `degradationCounter` may have changed. */
  update(member: M): void;
  /** An element leaves the pool; its slot becomes free. */
  remove(member: M): void;
  /**
   * Selects at most `items` different elements, the first choice first, or fewer if the pool has fewer usable ones. The
   * first `increments` of them count as used. Undefined follows RFC 5356: the turn of round robin advances by one
   * element (sections 4.1.2, 4.2.2, 5.1.2), and the degradation counter of every selected element grows (section
   * 5.2.2). RSPLIB uses 1 for both.
   */
  select(items: number, increments: number | undefined): M[];
}

/** A selection policy, built-in or custom: its name, and how it orders the elements of a pool. */
export interface PolicyDefinition {
  /** Name of the policy. A custom policy must not use the name of a built-in one. */
  readonly name: string;
  /** Policy type on the wire (RFC 5356 section 7.1); applications use 0x80000000 to 0xffffffff. */
  readonly type: number;
  /**
   * Whether an element's values are well-formed. A custom policy gets them as `other` and parses the data itself.
   * Elements whose values it does not accept are rejected.
   */
  accepts(policy: Policy): boolean;
  /** Creates the order for a new pool. All randomness must come from the host. */
  createOrder<M extends PolicyMember>(host: Host): PolicyOrder<M>;
}
