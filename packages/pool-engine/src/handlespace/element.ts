import type {
  ElementDescription,
  MessageTransport,
  Policy,
  PoolElementParameter,
  Transport,
} from '@rserpool/wire';
import type { PolicyMember } from '../policies/policy-definition.ts';
import { withDistance } from '../policies/policy-values.ts';
import type { Expiring } from '../timer/deadline-queue.ts';
import type { OwnerRecord } from './owner.ts';
import type { Pool, PoolRecord } from './pool.ts';

/**
 * A registered pool element. The object stays the same from registration to removal, so it can be the key of a Map.
 * Only the handlespace changes its attributes.
 */
export interface Element {
  readonly pool: Pool;
  /** Unsigned 32 bit, not 0. */
  readonly elementId: number;
  /** The registrar that owns it (RFC 5353); 0 when undetermined. */
  readonly homeRegistrarId: number;
  /** Infinity for a registration that never expires. */
  readonly registrationLifeMs: number;
  readonly userTransport: Transport;
  readonly policy: Policy;
  readonly asapTransport?: MessageTransport | undefined;
  readonly description?: ElementDescription | undefined;
  /** Distance to the element in milliseconds, for policies that consider distance. */
  readonly distanceMs: number;
  /** When the registration expires, on the host's clock; Infinity for never. */
  readonly expiresAtMs: number;
}

/** The handlespace's own view of an element. */
export class ElementRecord implements Element, PolicyMember, Expiring {
  readonly pool: PoolRecord;
  readonly elementId: number;
  readonly slot: number;
  /** Undefined while the element is not registered. */
  owner: OwnerRecord | undefined;
  ownerPosition = 0; // index in the owner's array
  homeRegistrarId = 0;
  registrationLifeMs = 0;
  userTransport: Transport;
  policy: Policy;
  asapTransport: MessageTransport | undefined;
  /** Its pool changes it, since it decides on the orders that the element is in. */
  description: ElementDescription | undefined;
  distanceMs = 0;
  expiresAtMs = 0;
  degradationCounter = 0;
  deadlineSlot = -1;
  /** The owner's {@link OwnerRecord.generation} when the element was last registered, or came to this owner. */
  generation = 0;
  /** Cached result of {@link userView}; undefined after a change. */
  userView: PoolElementParameter | undefined;

  constructor(pool: PoolRecord, slot: number, parameter: PoolElementParameter) {
    this.pool = pool;
    this.slot = slot;
    this.elementId = parameter.elementId;
    this.description = parameter.description;
    this.userTransport = parameter.userTransport;
    this.policy = parameter.policy;
  }

  /** Replaces all attributes except the owner, as registrations and re-registrations do (RFC 5352 section 3.1). */
  assign(parameter: PoolElementParameter, distanceMs: number, nowMs: number): void {
    this.registrationLifeMs = parameter.registrationLifeMs;
    // A re-registration usually brings a new load and the same transports. Keeping the old objects lets the new ones
    // die young.
    if (!isSame(this.userTransport, parameter.userTransport)) this.userTransport = parameter.userTransport;
    if (!isSame(this.asapTransport, parameter.asapTransport)) this.asapTransport = parameter.asapTransport;
    this.policy = parameter.policy;
    this.distanceMs = distanceMs;
    this.expiresAtMs = nowMs + parameter.registrationLifeMs;
    this.degradationCounter = 0; // RFC 5356 section 5.2.2
    this.userView = undefined;
  }
}

/** The element as a message parameter. Policies that carry a distance get the distance known here. */
export function elementParameter(element: ElementRecord): PoolElementParameter {
  const { elementId, homeRegistrarId, registrationLifeMs, userTransport, asapTransport, description } =
    element;
  const policy = withDistance(element.policy, element.distanceMs);
  // Object spread takes thirty times as long in V8, and this runs for every element of every answer.
  const parameter =
    asapTransport === undefined
      ? { elementId, homeRegistrarId, registrationLifeMs, userTransport, policy }
      : { elementId, homeRegistrarId, registrationLifeMs, userTransport, policy, asapTransport };
  return description === undefined ? parameter : Object.assign(parameter, { description });
}

/**
 * The same without the ASAP transport, which only registrars need. Most answers to users contain elements that have not
 * changed since the last answer.
 */
export function userView(element: ElementRecord): PoolElementParameter {
  if (element.userView !== undefined) return element.userView;
  const { elementId, homeRegistrarId, registrationLifeMs, userTransport } = element;
  const policy = withDistance(element.policy, element.distanceMs);
  element.userView = { elementId, homeRegistrarId, registrationLifeMs, userTransport, policy };
  return element.userView;
}

function isSame(one: Transport | undefined, other: Transport | undefined): boolean {
  if (one === other) return true;
  if (one?.protocol !== 'tcp' && one?.protocol !== 'sctp') return false; // nearly all transports are one of these
  if (one.protocol !== other?.protocol || one.port !== other.port || one.use !== other.use) return false;
  const { addresses } = one;
  if (addresses.length !== other.addresses.length) return false;
  return addresses.every((address, index) => address === other.addresses[index]);
}
