// Which phone a leg belongs to. A leg says that in its topics.
import { isUnroutable } from '@rserpool/runtime/private-addresses';
import { transportName } from '../address.ts';
import type { SipAddress } from '../address.ts';
import { callerOf } from '../call.ts';
import type { Call } from '../call.ts';
import { headerOf, unescaped } from '../text-message.ts';
import { dialogsOf, mediaDialog } from './dialog.ts';
import { parseUri, uriOf } from './sip-fields.ts';

/** A phone, as a REGISTER describes it. */
export interface Phone {
  /** The topic of its legs: its address of record with its instance (RFC 5626 section 4.1), or else with its Contact. */
  readonly identity: string;
  readonly hasInstance: boolean;
  /** Which of its instance's flows this is (RFC 5626 section 4.2). */
  readonly regId: string | undefined;
  readonly addressOfRecord: string;
  /** The address in From, which differs if the phone registers for somebody else (RFC 3261 section 10.2). */
  readonly sender: string;
  readonly contact: string;
  /** Of the REGISTER. Most phones keep it until they restart. */
  readonly callId: string;
  /** When the REGISTER was forwarded, in milliseconds since 1970. */
  readonly sentAtMs: number;
  readonly flow: SipAddress;
}

/** @param contactField one Contact of the REGISTER, with its parameters */
export function phoneOf(register: Call, contactField: string): Phone {
  const addressOfRecord = addressIn(register, 'To');
  const contact = uriOf(contactField);
  const instance = /;\s*\+sip\.instance\s*=\s*"<?([^">]+)/i.exec(contactField)?.[1]?.toLowerCase();
  const device = instance ?? `${transportName(register.client)} ${userAtHost(contact)}`;
  return {
    identity: `phone ${addressOfRecord} ${device}`,
    hasInstance: instance !== undefined,
    regId: /;\s*reg-id\s*=\s*(\d+)/i.exec(contactField)?.[1],
    addressOfRecord,
    sender: addressIn(register, 'From'),
    contact,
    callId: register.id,
    sentAtMs: register.startedAtMs ?? 0,
    flow: register.client,
  };
}

/** The identity of a session's phone; undefined if the phone had not registered. */
export function identityOf({ topics }: Call): string | undefined {
  return topics?.find((topic) => topic.startsWith('phone '));
}

/** Whether only phones with the leg's present identity may claim it. */
export function hasCertainIdentity(leg: Call): boolean {
  return identityOf(leg) !== undefined && leg.isIdentityGuessed !== true;
}

/** Whether a leg has moved to a device that may not be its own, and has not yet shown that it has the dialog. */
export function isUnconfirmed({ isIdentityGuessed, fallbackClient, presence }: Call): boolean {
  return isIdentityGuessed === true || fallbackClient !== undefined || presence === 'dialog-unknown';
}

/** Whether a response says that its sender has no such dialog. A reloaded page responds to its old Contact with 404. */
export function disownsDialog(status: number): boolean {
  return status === 481 || status === 404;
}

/** Whether two devices may both fit this description, since private addresses repeat in other networks. */
export function isAmbiguous({ hasInstance, contact }: Phone): boolean {
  return !hasInstance && isUnroutable(parseUri(contact)?.host ?? '');
}

/** The topic of a leg without an identity: who its client says that it is. */
export function claimTopic(addressOfRecord: string, contact: string): string {
  return `unregistered ${addressOfRecord} ${userAtHost(contact)}`;
}

/** The topic that finds a phone's legs by its source and Contact. Phones that share an IP address may share it too. */
export function sourceTopic(client: SipAddress, contact: string): string {
  const uri = parseUri(contact);
  return `${transportName(client)} ${client.host} ${uri?.user ?? ''}@${uri?.host ?? ''}`;
}

/** The topics under which a phone's legs may be. */
export function topicsOf({ identity, addressOfRecord, contact, flow }: Phone): readonly string[] {
  return [identity, claimTopic(addressOfRecord, contact), sourceTopic(flow, contact)];
}

/** A leg that belongs to a phone from now on. Of its sources, it keeps the first and the present one. */
export function withIdentity(leg: Call, { identity, flow, contact }: Phone): Call {
  const { topics = [] } = leg;
  const outdated = topics.filter((topic) => /^(?:UDP|TCP|TLS|WSS?) /.test(topic)).slice(1);
  const kept = topics.filter((topic) => !outdated.includes(topic) && topic !== identityOf(leg));
  return { ...leg, topics: [...new Set([...kept, identity, sourceTopic(flow, contact)])] };
}

/** The address of record that the first request of a leg gives its client. It may be an alias, or anonymous. */
export function claimedAddress(leg: Call): string {
  return addressIn(leg, callerOf(leg) === 'client' ? 'From' : 'To');
}

/** The Contact of a leg's client. */
export function contactOf(leg: Call): string {
  const dialog = mediaDialog(leg) ?? dialogsOf(leg).at(-1);
  if (dialog !== undefined) return dialog.client.uri;
  return callerOf(leg) === 'client' ? uriOf(headerOf({ headers: leg.request }, 'Contact')) : (leg.uri ?? '');
}

/** A URI without its port and parameters, which may change with each connection. */
export function userAtHost(uri: string): string {
  const parsed = parseUri(uri);
  return parsed === undefined ? uri : `${unescaped(parsed.user)}@${parsed.host}`;
}

function addressIn({ request }: Call, header: 'From' | 'To'): string {
  return userAtHost(uriOf(headerOf({ headers: request }, header)));
}
