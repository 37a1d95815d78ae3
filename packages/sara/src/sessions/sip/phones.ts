import { isSameAddress, isSecure } from '../address.ts';
import type { SipAddress } from '../address.ts';
import { callKey, isLiveCall } from '../call.ts';
import type { Call } from '../call.ts';
import { Index } from '../session-index.ts';
import { inSlices } from '../slices.ts';
import { isSameFlow, listenerOf, withoutListener } from './flows.ts';
import { moveLeg, onEndConfirmed, withPendingBye } from './owed-messages.ts';
import {
  claimTopic,
  claimedAddress,
  contactOf,
  disownsDialog,
  hasCertainIdentity,
  identityOf,
  isAmbiguous,
  isUnconfirmed,
  phoneOf,
  sourceTopic,
  topicsOf,
  userAtHost,
  withIdentity,
} from './phone-identity.ts';
import type { Phone } from './phone-identity.ts';
import { probeDialog } from './presence.ts';
import { acceptedContacts, contactTopic, isSameContact, registrationsOfUser } from './registrations.ts';
import type { SipMessage } from './sip-message.ts';
import type { SipProtocol } from './sip-protocol.ts';
import { isTwin, withTwins, withTwinsOf } from './twins.ts';

/** A proxy may register any number over one connection. Beyond this, the oldest count as unregistered when they begin a leg. */
const maxPhonesPerConnection = 64;

/**
 * Keeps each phone's legs on its present flow. A leg gets the identity of the phone that has registered over its flow, and moves
 * when a server accepts a REGISTER with that identity from another flow. Only the server can check a password, so the REGISTER
 * itself moves nothing. The standby needs only the legs, since connections end with their dispatcher.
 *
 * Devices may share an identity, so a move can be wrong. A device that responds with 481 or 404 has disowned the leg, which ends
 * nothing: the leg waits for its owner. A request or a 2xx within the dialog confirms the move.
 */
export class Phones {
  readonly #protocol: SipProtocol;
  /** The phones that have registered over connections that are still open. */
  readonly #byConnection = new Index<Phone>();
  readonly #byTopic = new Index<Phone>();

  constructor(protocol: SipProtocol) {
    this.#protocol = protocol;
  }

  /** A new leg, with the topics by which its phone finds it again. */
  identify(leg: Call): Call {
    const contact = contactOf(leg);
    const { client, topics = [] } = leg;
    if (client.transport === undefined) {
      const registration = this.#protocol.calls
        .about(contactTopic(contact))
        .find((known) => isSameAddress(known.client, client));
      const identity = registration && identityOf(registration);
      return identity === undefined ? leg : { ...leg, topics: [...topics, identity] };
    }
    const phone = this.#registeredFor(leg, contact);
    const known = contact === '' ? topics : [...topics, sourceTopic(client, contact)];
    if (phone === undefined) return { ...leg, topics: [...known, claimTopic(claimedAddress(leg), contact)] };
    return withTwinsOf(
      withIdentity({ ...leg, topics: known }, phone),
      phone,
      this.#byTopic.get(phone.identity),
    );
  }

  /** A server has responded to a REGISTER. Call this while the table still has the phone's earlier registration. */
  onRegisterResponse(register: Call, response: SipMessage): void {
    const { calls, host } = this.#protocol;
    const { status = 0 } = response;
    if (status < 200 || status >= 300 || register.state !== 'open') return;
    for (const field of acceptedContacts(register, response)) {
      const phone = phoneOf(register, field);
      if (phone.flow.transport === undefined) {
        // Without a connection that ends, only an instance tells a phone that has moved from a second phone.
        if (phone.hasInstance) this.#collectUdpLegs(phone, registrationsOfUser(calls, register));
        continue;
      }
      if (host.isConnected(withoutListener(phone.flow))) this.#remember(phone);
      else if (listenerOf(phone.flow) === undefined) continue;
      const earlierFlows = registrationsOfUser(calls, register)
        .filter(({ uri = '' }) => userAtHost(uri) === userAtHost(phone.contact))
        .map(({ client }) => client);
      this.#collectLegs(phone, earlierFlows);
    }
  }

  /** The other dispatcher may bring a leg after its phone has registered here. */
  onAdopted({ topics = [] }: Call): void {
    for (const phone of new Set(topics.flatMap((topic) => this.#byTopic.get(topic))))
      this.#collectLegs(phone);
  }

  /** Legs that stayed on a connection only because it seemed open now follow their phone. */
  onConnectionEnded(connection: string): void {
    for (const phone of this.#byConnection.get(connection)) {
      this.#forget(phone);
      const successor = this.#byTopic
        .get(phone.identity)
        .findLast(({ contact }) => phone.hasInstance || isSameContact(contact, phone.contact));
      // An earlier connection may be one that the phone has left, and that only seems open.
      if (successor === undefined || successor.sentAtMs < phone.sentAtMs) continue;
      this.#visitLegs([phone.identity], (leg) => {
        if (leg.client.connection === connection && mayCarry(successor, leg))
          this.#moveToPhone(leg, successor);
      });
    }
  }

  /** A client has sent a request within a leg, maybe over a new flow. @returns the leg after that */
  follow(leg: Call, from: SipAddress): Call {
    const { calls, host } = this.#protocol;
    if (isSameFlow(leg.client, from)) return this.#confirm(leg);
    this.#confirm(moveLeg(this.#protocol, leg, from));
    // No server has checked this request, so other legs follow only from the same lost connection, and to the same IP address.
    if (from.transport !== undefined && !host.isConnected(leg.client))
      this.#visitLegs([sourceTopic(from, contactOf(leg))], (other) => {
        if (isSameFlow(other.client, leg.client)) this.#move(other, from);
      });
    return calls.get(callKey(leg)) ?? leg;
  }

  /** A client has responded to a request of its peer. @returns the leg after that */
  onResponse(leg: Call, { status = 0 }: SipMessage, from: SipAddress): Call {
    return status >= 200 && status < 300 && isFromClient(leg, from) ? this.#confirm(leg) : leg;
  }

  /** A device has responded to the OPTIONS that asks whether it has a call. */
  onProbeResponse(call: Call, { status = 0 }: SipMessage, from: SipAddress): void {
    if (status < 200 || !isLiveCall(call) || call.state !== 'established') return;
    if (isFromClient(call, from)) {
      if (disownsDialog(status)) this.#onDisowned(call);
      else this.#confirm(call);
    } else if (call.presence === 'dialog-unknown' && !disownsDialog(status)) {
      const owner = this.#otherCandidates(call).find(({ flow }) => flow.connection === from.connection);
      if (owner !== undefined) this.#confirm(moveLeg(this.#protocol, withIdentity(call, owner), owner.flow));
    }
  }

  /** A client has responded to a request by which the dispatcher ends a leg. A BYE stays owed until it gets a 2xx. */
  onEndResponse(leg: Call, { method, status = 0 }: SipMessage, from: SipAddress): void {
    if (method !== 'BYE' || (status >= 200 && status < 300)) onEndConfirmed(this.#protocol, leg);
    else if (disownsDialog(status) && isFromClient(leg, from)) this.#onDisowned(leg);
  }

  /** The device on a leg's flow has shown that it has the dialog. @returns the leg after that */
  #confirm(leg: Call): Call {
    if (!isUnconfirmed(leg)) return leg;
    const { calls } = this.#protocol;
    const isIdentityGuessed = leg.isIdentityGuessed === true && this.#holdersOf(leg).length === 0;
    calls.amend({ ...withoutFallback(leg), presence: 'present', isIdentityGuessed });
    return calls.get(callKey(leg)) ?? leg;
  }

  /** The device on a leg's flow has no such dialog. A familiar device keeps the flow, since some phones reject only the probe. */
  #onDisowned(leg: Call): void {
    const { calls } = this.#protocol;
    const { fallbackClient: client } = leg;
    const returned =
      client === undefined ? leg : { ...withoutFallback(withTwins(leg, this.#holdersOf(leg))), client };
    if (returned.client.transport === undefined) {
      if (returned !== leg) calls.amend(returned);
      return;
    }
    const disowned: Call = { ...returned, presence: 'dialog-unknown' };
    calls.amend(disowned);
    for (const { flow } of this.#otherCandidates(leg))
      probeDialog(this.#protocol, { ...disowned, client: flow });
  }

  /** The phones on a leg's connection that have its identity. */
  #holdersOf(leg: Call): readonly Phone[] {
    return this.#on(leg.client).filter(({ identity }) => identity === identityOf(leg));
  }

  /** The phones on other connections that may own a leg. */
  #otherCandidates(leg: Call): readonly Phone[] {
    const phones = new Set(leg.topics?.flatMap((topic) => this.#byTopic.get(topic)));
    return [...phones].filter(
      (phone) => !isSameFlow(leg.client, phone.flow) && belongsTo(leg, phone, []) && mayCarry(phone, leg),
    );
  }

  #on({ connection = '' }: SipAddress): readonly Phone[] {
    return this.#byConnection.get(connection);
  }

  /** Which of the phones on its connection a new leg belongs to. */
  #registeredFor(leg: Call, contact: string): Phone | undefined {
    const phones = this.#on(leg.client);
    const address = claimedAddress(leg);
    const hasAddress = ({ addressOfRecord }: Phone): boolean => addressOfRecord === address;
    const withContact = phones.filter((phone) => isSameContact(phone.contact, contact));
    if (withContact.length > 0 || leg.isFlow !== true) return withContact.find(hasAddress) ?? withContact[0];
    // A MESSAGE has no Contact, and an anonymous call has neither the registered Contact nor the address.
    return phones.length === 1 ? phones[0] : phones.find(hasAddress);
  }

  #remember(given: Phone): void {
    const phone = structuredClone(given); // in V8, a part of a message keeps the whole message in memory
    const others = this.#on(phone.flow);
    const replaced =
      others.find(({ identity }) => identity === phone.identity) ?? others.at(-maxPhonesPerConnection);
    if (replaced !== undefined) this.#forget(replaced);
    this.#byConnection.add(phone.flow.connection ?? '', phone);
    for (const topic of topicsOf(phone)) this.#byTopic.add(topic, phone);
  }

  #forget(phone: Phone): void {
    this.#byConnection.delete(phone.flow.connection ?? '', phone);
    for (const topic of topicsOf(phone)) this.#byTopic.delete(topic, phone);
  }

  /** Brings a phone's legs to its flow. @param earlierFlows over which it was registered until now */
  #collectLegs(phone: Phone, earlierFlows: readonly SipAddress[] = []): void {
    const topics = [...topicsOf(phone), ...earlierFlows.map((flow) => sourceTopic(flow, phone.contact))];
    this.#visitLegs(topics, (leg) => {
      if (!belongsTo(leg, phone, earlierFlows)) return;
      if (isSameFlow(leg.client, phone.flow)) {
        if (!hasCertainIdentity(leg) && this.#holdersOf(leg).length === 0)
          this.#protocol.calls.amend(withIdentity(leg, phone));
      } else if (mayCarry(phone, leg) && this.#hasLeftFlow(phone, leg)) this.#moveToPhone(leg, phone);
    });
  }

  /** The refresh of a binding is no move, unless a phone has returned to the Contact of its leg. */
  #collectUdpLegs(phone: Phone, bindings: readonly Call[]): void {
    const isRefresh = bindings.some(
      ({ client, uri = '' }) => isSameAddress(client, phone.flow) && isSameContact(uri, phone.contact),
    );
    this.#visitLegs([phone.identity], (leg) => {
      if (isSameFlow(leg.client, phone.flow) || !mayCarry(phone, leg)) return;
      if (!isRefresh || isSameContact(contactOf(leg), phone.contact)) this.#moveToPhone(leg, phone);
    });
  }

  /** Whether a phone no longer uses the flow of its leg. After a change of networks, the old connection still seems open. */
  #hasLeftFlow(phone: Phone, leg: Call): boolean {
    if (!this.#protocol.host.isConnected(leg.client)) return true;
    const before = this.#on(leg.client).find(({ identity }) => identity === phone.identity);
    if (before !== undefined && before.sentAtMs > phone.sentAtMs) return false; // a late response to an earlier REGISTER
    if ([before?.callId, leg.registerCallId].includes(phone.callId)) return true;
    if (leg.presence === 'dialog-unknown' || leg.fallbackClient !== undefined) return true;
    const hasSameContact = [contactOf(leg), before?.contact ?? ''].some((contact) =>
      isSameContact(contact, phone.contact),
    );
    // Two tabs of one browser may share an instance, but each has its own Contact.
    if (!hasSameContact) return phone.hasInstance && phone.flow.host !== leg.client.host;
    return !isAmbiguous(phone) || isAtSource(leg, phone);
  }

  #moveToPhone(leg: Call, phone: Phone): void {
    const claimed = withIdentity(hasCertainIdentity(leg) ? leg : { ...leg, isIdentityGuessed: true }, phone);
    const { fallbackClient = leg.client } = leg;
    this.#move(
      isFamiliar(phone, leg) ? withoutFallback(claimed) : { ...claimed, fallbackClient },
      phone.flow,
    );
  }

  #move(leg: Call, to: SipAddress): void {
    const moved = moveLeg(this.#protocol, withPendingBye(this.#protocol, leg), to);
    probeDialog(this.#protocol, moved);
  }

  #visitLegs(topics: readonly string[], visit: (leg: Call) => void): void {
    const { calls, host } = this.#protocol;
    const keys = new Set(topics.flatMap((topic) => calls.about(topic).map(callKey)));
    inSlices(host, keys, (key) => {
      const leg = host.isActive() ? calls.get(key) : undefined;
      if (leg !== undefined && leg.kind !== 'registration') visit(leg);
    });
  }
}

/** @param leg has the phone's identity or its Contact */
function belongsTo(leg: Call, phone: Phone, earlierFlows: readonly SipAddress[]): boolean {
  if (identityOf(leg) === phone.identity) return true;
  if (hasCertainIdentity(leg)) return false;
  if ([phone.flow, ...earlierFlows].some((flow) => isSameFlow(leg.client, flow))) return true;
  const address = claimedAddress(leg);
  return address === phone.addressOfRecord || (address === phone.sender && isAtSource(leg, phone));
}

/** Whether more than its identity suggests that a phone is the device that began a leg. */
function isFamiliar(phone: Phone, leg: Call): boolean {
  if (phone.flow.transport === undefined) return false;
  if (phone.callId === leg.registerCallId) return true;
  const hasSameContact = userAtHost(phone.contact) === userAtHost(contactOf(leg));
  return hasSameContact && (!isAmbiguous(phone) || isAtSource(leg, phone));
}

function withoutFallback(leg: Call): Call {
  const { fallbackClient, ...rest } = leg;
  return fallbackClient === undefined ? leg : rest;
}

function isFromClient({ client }: Call, from: SipAddress): boolean {
  return from.host === client.host && from.connection === client.connection;
}

/** Whether a leg has been at the phone's IP address, with its Contact. */
function isAtSource({ topics = [] }: Call, { flow, contact }: Phone): boolean {
  return topics.includes(sourceTopic(flow, contact));
}

/** A leg never moves to a twin of its phone, out of TLS, or between UDP and a connection. */
function mayCarry(phone: Phone, leg: Call): boolean {
  const { flow } = phone;
  const { client } = leg;
  if (isTwin(phone, leg)) return false;
  if (isSecure(client)) return isSecure(flow);
  return (client.transport === undefined) === (flow.transport === undefined);
}
