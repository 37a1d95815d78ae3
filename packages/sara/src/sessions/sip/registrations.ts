import { addressText } from '../address.ts';
import { plainSession } from '../call.ts';
import type { Call } from '../call.ts';
import type { CallTable } from '../call-table.ts';
import { headerOf } from '../text-message.ts';
import { phoneOf } from './phone-identity.ts';
import { expiresMs, parseUri, uriAddress, uriOf, userOf, valuesOf } from './sip-fields.ts';
import type { SipMessage } from './sip-message.ts';

/** RFC 3261 section 10.2.1.1. */
const defaultExpiresMs = 3_600_000;

export function userTopic(uri: string): string {
  return `user ${userOf(uri)}`;
}

export function contactTopic(uri: string): string {
  const parsed = parseUri(uri);
  return `contact ${parsed === undefined ? uri : `${parsed.user}@${addressText(uriAddress(parsed))}`}`;
}

/** Whether two URIs have the same user, host and port. A phone adds parameters such as `ob` only to some of its requests. */
export function isSameContact(one: string, other: string): boolean {
  return contactTopic(one) === contactTopic(other);
}

/** The Contact fields of a REGISTER that its 200 binds, without those that it removes. */
export function acceptedContacts(register: Call, response: SipMessage): readonly string[] {
  return valuesOf({ headers: register.request }, 'Contact').filter(
    (field) => field !== '*' && grantedMs(register, field, response) > 0,
  );
}

function grantedMs(register: Call, field: string, response: SipMessage): number {
  const askedMs = expiresMs({ headers: register.request }, field);
  if (askedMs === 0) return 0;
  const answer = valuesOf(response, 'Contact').find((each) => isSameContact(uriOf(each), uriOf(field))) ?? '';
  return expiresMs(response, answer) ?? askedMs ?? defaultExpiresMs;
}

/** The registrations for the address of record of a REGISTER. */
export function registrationsOfUser(calls: CallTable, register: Call): readonly Call[] {
  const addressOfRecord = uriOf(headerOf({ headers: register.request }, 'To'));
  return calls
    .about(userTopic(addressOfRecord))
    .filter(({ kind, id }) => kind === 'registration' && id.startsWith(`${addressOfRecord}\n`));
}

/**
 * Notes which server a phone has registered at, and the way to the phone (RFC 3261 section 10.3).
 * @param register the leg of the REGISTER that a server has accepted with this response
 */
export function noteRegistration(
  calls: CallTable,
  register: Call,
  response: SipMessage,
  dateMs: number,
): void {
  const request = { headers: register.request };
  const addressOfRecord = uriOf(headerOf(request, 'To'));
  const user = detached(userTopic(addressOfRecord));
  for (const field of valuesOf(request, 'Contact')) {
    if (field === '*') {
      for (const { id } of registrationsOfUser(calls, register)) calls.remove(id);
      return;
    }
    const uri = detached(uriOf(field));
    const contact = detached(contactTopic(uri));
    const id = detached(`${addressOfRecord}\n${contact}`);
    const keptMs = grantedMs(register, field, response);
    // A flow over UDP outlasts its dispatcher, so the standby must know whose it is.
    const phone = register.client.transport === undefined ? phoneOf(register, field) : undefined;
    const topics = phone?.hasInstance === true ? [user, contact, detached(phone.identity)] : [user, contact];
    const session = plainSession(id, register.client, register.server, dateMs);
    if (keptMs === 0) calls.remove(id);
    else calls.put({ ...session, kind: 'registration', uri, topics, keptMs });
  }
}

/** A copy in one piece. In V8, a part of a message keeps the whole message in memory, here for an hour. */
function detached(text: string): string {
  return structuredClone(text);
}

/** The registration of a Contact. Phones behind different NATs may have the same one, so the user decides then. */
export function registrationOf(calls: CallTable, contact: string, request: SipMessage): Call | undefined {
  const found = calls.about(contactTopic(contact));
  const called = uriOf(headerOf(request, 'To'));
  const ofUser = found.filter(({ topics }) => topics?.includes(userTopic(called)));
  return latestRegistration(ofUser, called) ?? latestRegistration(found, called);
}

/**
 * The one that was made or refreshed last. Their order does not tell, since a standby gets them in any.
 * @param uri whose domain goes first, since tenants share extensions. A trunk may call a user by any other domain
 */
export function latestRegistration(sessions: readonly Call[], uri: string): Call | undefined {
  const domain = parseUri(uri)?.host;
  const byTime = sessions
    .filter(({ kind }) => kind === 'registration')
    .sort((one, other) => (one.startedAtMs ?? 0) - (other.startedAtMs ?? 0));
  return byTime.findLast(({ id }) => parseUri(id.split('\n', 1).join())?.host === domain) ?? byTime.at(-1);
}

/** Whether the way to a registered phone closes unless something is sent now and then. */
export function needsKeepAlive({ kind, client, uri = '' }: Call): boolean {
  return kind === 'registration' && client.transport === undefined && parseUri(uri)?.host !== client.host;
}
