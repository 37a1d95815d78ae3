// Twins are devices with one identity, such as two tabs that share an instance. A leg remembers the twins of its phone by what
// survives a reconnect: the Call-ID of their REGISTER, and their location, which is their IP address with their Contact.
import type { Call } from '../call.ts';
import { isAmbiguous } from './phone-identity.ts';
import type { Phone } from './phone-identity.ts';
import { contactTopic, isSameContact } from './registrations.ts';

/** Call-IDs and locations of one leg. With more, the oldest are forgotten. */
const maxEntries = 32;

/** A new leg of a phone. @param registered all phones with its identity, which may include its own earlier connections */
export function withTwinsOf(leg: Call, owner: Phone, registered: readonly Phone[]): Call {
  const entries = registered.flatMap((other) => {
    if (other.callId === owner.callId || isOtherFlowOf(owner, other)) return [];
    const mayBeOwnLocation =
      isSameContact(other.contact, owner.contact) &&
      (other.flow.host === owner.flow.host || !isAmbiguous(owner));
    return mayBeOwnLocation ? [other.callId] : entriesOf(other);
  });
  return withEntries({ ...leg, registerCallId: owner.callId }, entries);
}

/** A leg that these phones have turned out not to own. */
export function withTwins(leg: Call, phones: readonly Phone[]): Call {
  return withEntries(leg, phones.flatMap(entriesOf));
}

export function isTwin(phone: Phone, { registerCallId, twins = [] }: Call): boolean {
  return phone.callId !== registerCallId && entriesOf(phone).some((entry) => twins.includes(entry));
}

/** One instance may keep several flows, each with its own `reg-id` and Call-ID (RFC 5626 section 4.2). */
function isOtherFlowOf(owner: Phone, other: Phone): boolean {
  return owner.hasInstance && other.regId !== owner.regId;
}

function entriesOf({ callId, flow, contact }: Phone): readonly string[] {
  return [callId, `${flow.host} ${contactTopic(contact)}`];
}

function withEntries(leg: Call, entries: readonly string[]): Call {
  return entries.length === 0
    ? leg
    : { ...leg, twins: [...(leg.twins ?? []), ...entries].slice(-maxEntries) };
}
