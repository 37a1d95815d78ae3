import { descriptionParameter } from './labels.ts';
import type { ElementDescription } from './labels.ts';
import type { ParameterReader } from './parameter-reader.ts';
import { ParameterType } from './parameter-type.ts';
import type { ParameterWriter } from './parameter-writer.ts';
import { readPolicy, writePolicy } from './policy.ts';
import type { Policy } from './policy-table.ts';
import { RecentElements } from './recent-elements.ts';
import { isTransportType, readMessageTransport, readTransport, writeTransport } from './transport.ts';
import type { MessageTransport, Transport } from './transport.ts';

/*
 *    0                   1                   2                   3
 *    0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1
 *   +-------------------------------+-------------------------------+
 *   |          Type = 0xa           |       Length = variable       |
 *   +-------------------------------+-------------------------------+
 *   |                         PE Identifier                         |
 *   +---------------------------------------------------------------+
 *   |                  Home ENRP Server Identifier                  |
 *   +---------------------------------------------------------------+
 *   |                      Registration Life                        |
 *   +---------------------------------------------------------------+
 *   :                   User Transport parameter                    :
 *   +---------------------------------------------------------------+
 *   :               Member Selection Policy parameter               :
 *   +---------------------------------------------------------------+
 *   :              ASAP Transport parameter (optional)              :
 *   +---------------------------------------------------------------+
 *
 * Of two transports the first is the user transport.
 */

/** A pool element as registrars describe it (Pool Element parameter, RFC 5354 section 3.10). */
export interface PoolElementParameter {
  /** Unique in its pool. */
  readonly elementId: number;
  /** The registrar that monitors the element; 0 if undetermined. */
  readonly homeRegistrarId: number;
  /** Infinity for a registration that never expires. Sent as 1 to 9,999 whole seconds, or as 10,000 milliseconds or more. */
  readonly registrationLifeMs: number;
  /** Where pool users connect to. */
  readonly userTransport: Transport;
  /** The pool's policy, with the element's values. */
  readonly policy: Policy;
  /** Where registrars can reach the element's ASAP endpoint. The home registrar fills it in (RFC 5352 section 3.1). */
  readonly asapTransport?: MessageTransport;
  /** Our extension: host name, version and labels. Pool users get it if they ask for it. */
  readonly description?: ElementDescription;
}

export function readPoolElement(reader: ParameterReader): PoolElementParameter | null {
  const elementId = reader.u32();
  const homeRegistrarId = reader.u32();
  const registrationLifeMs = readRegistrationLife(reader);
  let userTransport: Transport | null = null;
  let policy: Policy | null = null;
  let asapTransport: MessageTransport | null = null;
  let description: ElementDescription | null = null;
  while (reader.enter()) {
    if (reader.type === ParameterType.policy) policy = reader.once(policy, readPolicy);
    else if (reader.type === ParameterType.description)
      description = reader.once(description, descriptionParameter.read);
    else if (!isTransportType(reader.type)) reader.unexpected();
    else if (userTransport === null) userTransport = readTransport(reader);
    else asapTransport = reader.once(asapTransport, readMessageTransport);
    reader.leave();
  }
  if (userTransport === null) return reader.missing('a user transport');
  if (policy === null) return reader.missing('a Pool Member Selection Policy');
  const element =
    asapTransport === null
      ? { elementId, homeRegistrarId, registrationLifeMs, userTransport, policy }
      : { elementId, homeRegistrarId, registrationLifeMs, userTransport, policy, asapTransport };
  return description === null ? element : Object.assign(element, { description });
}

export function writePoolElement(writer: ParameterWriter, element: PoolElementParameter): void {
  const recent = recentElements[writer.profile.registrationLifeUnit];
  const bytes = recent.find(element);
  if (bytes !== undefined) {
    writer.pad();
    writer.bytes(bytes);
    return;
  }
  const start = writer.begin(ParameterType.poolElement);
  writeElementValue(writer, element);
  writer.end(start);
  recent.written(element, writer, start);
}

/** The value of a Pool Element parameter, without type and length. */
export function writeElementValue(writer: ParameterWriter, element: PoolElementParameter): void {
  writer.u32(element.elementId);
  writer.u32(element.homeRegistrarId);
  writer.u32(registrationLife(writer, element.registrationLifeMs));
  writeTransport(writer, element.userTransport);
  descriptionParameter.write(writer, element.description); // RSPLIB skips it in front of a policy, but not of a transport
  writePolicy(writer, element.policy);
  if (element.asapTransport !== undefined) writeTransport(writer, element.asapTransport);
}

/** By the unit of the life, the only difference between the profiles here. */
const recentElements = { second: new RecentElements(), millisecond: new RecentElements() } as const;

const infinite = 0xffff_ffff; // -1 as the RFC's signed number, and RSPLIB's largest number

/**
 * A registration does not say who sent it, but its life does. A smaller number is in seconds (RFC 5354 section 3.10),
 * any other in milliseconds (RSPLIB). Nobody needs 10,000 seconds, because elements register again every 10 minutes
 * (RFC 5352 section 7.1, T4-reregistration), and RSPLIB's elements use 90,000 milliseconds. We also send lives this
 * way, so receivers need not know the sender's profile.
 */
const leastMilliseconds = 10_000;

function readRegistrationLife(reader: ParameterReader): number {
  const life = reader.u32();
  if (life === infinite) return Infinity;
  const unit = reader.registrationLifeUnit ?? (looksLikeSeconds(life) ? 'second' : 'millisecond');
  return unit === 'second' ? life * 1000 : life;
}

/** Other senders do ask for hours or days: 10,800 is three hours, since nobody chooses 10.8 seconds. */
function looksLikeSeconds(life: number): boolean {
  const isHalfHours = life % 1_800 === 0 && life <= 30 * 86_400;
  return life < leastMilliseconds || (isHalfHours && life % 1_000 !== 0);
}

/** Rounds the life up, so that no registration ends too early, and limits it to the largest finite number. */
function registrationLife(writer: ParameterWriter, lifeMs: number): number {
  if (lifeMs === Infinity) return infinite;
  if (writer.profile.registrationLifeUnit === 'second' || lifeMs <= 0)
    return Math.min(Math.ceil(lifeMs / 1000), leastMilliseconds - 1);
  const life = Math.min(Math.ceil(Math.max(lifeMs, leastMilliseconds)), infinite - 1);
  return looksLikeSeconds(life) ? life + 1 : life;
}
