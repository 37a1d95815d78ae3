import { hasLabels } from '@rserpool/wire';
import type { HandleResolutionResponse, Policy, PoolElementParameter, ServerState } from '@rserpool/wire';
import { addressesOf } from '../port/addresses.ts';
import type { Host } from '../port/host.ts';
import type { Ranking } from '../session/element-selector.ts';
import { sessionDefaults } from '../session/session-options.ts';
import { Picker } from './picker.ts';
import type { Candidate } from './picker.ts';
import type { PoolUserSettings } from './pool-user-options.ts';

/**
 * For this long after a user has found a registrar, the registrar is young: it may have started empty. Elements of
 * this release return to it within 6 s, those of earlier ones within 75 s.
 */
const youngRegistrarMs = 90_000;

/**
 * - listed: the newest answer names the element.
 * - reported: so too, but the user has failed to reach it since.
 * - unconfirmed: only an earlier registrar has named it, and the present one is young.
 */
type MemberStanding = 'listed' | 'reported' | 'unconfirmed';

/** An element that a pool user knows. */
export interface PoolMember {
  readonly element: PoolElementParameter;
  readonly standing: MemberStanding;
}

/** A time of unbroken contact with one registrar. Compared by identity. */
export interface Contact {
  readonly beganAtMs: number;
}

const none: ReadonlyMap<number, ServerState> = new Map();

/** An element to try next. */
interface Pick extends PoolMember {
  /** Several elements have failed at its address. */
  readonly isSuspect: boolean;
  /** Failures since the newest answer have left only a poor choice, so a registrar may know a better one. */
  readonly isInDoubt: boolean;
}

interface Member extends PoolMember, Candidate<number> {}

/**
 * What a pool user knows of one pool (the cache of RFC 5352 section 3.3). An element leaves the view in three ways:
 *
 * - A registrar omits it that has listed it during the same contact. So it has left the pool, or was drained.
 * - A registrar omits it that is not young, or says that it is out of service.
 * - It is unconfirmed, and fails or turns out to be replaced by another one at its address.
 *
 * So the view never shrinks while no registrar answers, however long that takes.
 */
export class PoolView {
  /** The registrar sends every change of the pool (A bit, RFC 5352 section 2.2.6). */
  isSubscribed = false;
  /** The states of the servers that the newest answer calls out of service, by their identifiers. Only subscribers are told. */
  outOfService = none;
  readonly #host: Host;
  readonly #settings: PoolUserSettings;
  readonly #picker: Picker<number, Member>;
  /** In the order of the newest answer, then the unconfirmed ones. */
  #members: readonly Member[] = [];
  #policy: Policy = { name: 'round-robin' };
  /** That of the newest answer. */
  #contact: Contact | undefined;
  #answeredAtMs = -Infinity;
  /** From then on some member's standing is in question, so the view is stale whatever the settings say. */
  #reviewAtMs = -Infinity;

  constructor(host: Host, settings: PoolUserSettings) {
    this.#host = host;
    this.#settings = settings;
    this.#picker = new Picker(host, settings.policies, settings.maxFailureReports);
  }

  get members(): readonly PoolMember[] {
    return this.#members;
  }

  get ranking(): Ranking {
    return this.#picker;
  }

  /** Only a registrar can select as the pool's policy does, and its last answer is too old to stand in for that. */
  get needsRegistrarToSelect(): boolean {
    const ageMs = this.#host.nowMs() - this.#answeredAtMs;
    return this.#picker.lacksPolicy && ageMs >= this.#settings.unknownPolicyCacheMs;
  }

  /** @param isConnected whether the registrar that sends the changes of a subscribed pool is still there */
  isFresh(isConnected: boolean): boolean {
    const nowMs = this.#host.nowMs();
    if (nowMs >= this.#reviewAtMs) return false;
    return (this.isSubscribed && isConnected) || nowMs - this.#answeredAtMs < this.#settings.staleCacheMs;
  }

  /**
   * Takes a registrar's list, which is empty for an unknown pool.
   * @param isAnswer false for the news of a subscription
   */
  update(response: HandleResolutionResponse, contact: Contact, isAnswer: boolean): void {
    const nowMs = this.#host.nowMs();
    const elements = response.elements.slice(0, this.#settings.maxElementsPerPool);
    const states = response.outOfService?.map(({ elementId, state }) => [elementId, state] as const);
    this.outOfService = states === undefined ? none : new Map(states);
    const youngUntilMs = contact.beganAtMs + youngRegistrarMs;
    const unconfirmed = nowMs < youngUntilMs ? this.#unconfirmedBeside(elements, contact) : [];
    // RFC 5352 section 2.2.6: the default is round robin; the elements' own policies do not count.
    if (elements.length > 0) this.#policy = response.policy ?? { name: 'round-robin' };
    this.isSubscribed = response.subscribed;
    this.#contact = contact;
    this.#answeredAtMs = nowMs;
    this.#reviewAtMs = unconfirmed.length > 0 ? youngUntilMs : Infinity;
    for (const { registrationLifeMs } of elements)
      this.#reviewAtMs = Math.min(this.#reviewAtMs, nowMs + registrationLifeMs);
    this.#setMembers(
      elements.map((element) => this.#member(element, 'listed')).concat(unconfirmed),
      isAnswer,
    );
  }

  /** The element is unreachable. It may stay listed, since registrars keep elements that answer their keep-alives. */
  failed(elementId: number): void {
    const { avoidFailedElementMs } = sessionDefaults;
    this.#picker.avoid(elementId, avoidFailedElementMs);
    this.#reviewAtMs = Math.min(this.#reviewAtMs, this.#host.nowMs() + avoidFailedElementMs);
    const members = this.#members.flatMap((member) => {
      if (member.key !== elementId) return member;
      return member.standing === 'unconfirmed' ? [] : this.#member(member.element, 'reported');
    });
    this.#setMembers(members, false);
  }

  /** One element by the pool's policy. */
  pick(exclude: ReadonlySet<number>): Pick | undefined {
    const member = this.#picker.pick(exclude);
    if (member === undefined) return undefined;
    const { element, standing } = member;
    const isSuspect = this.#picker.isSuspect(member);
    const isInDoubt = (isSuspect || standing !== 'listed') && this.#members.some(isReported);
    return { element, standing, isSuspect, isInDoubt };
  }

  /** The listed elements in the order of the pool's policy; the others only if there are none. */
  pickAll(): readonly PoolElementParameter[] {
    const all = this.#picker.pickAll();
    const listed = all.filter(({ standing }) => standing === 'listed');
    return (listed.length > 0 ? listed : all).map(({ element }) => element);
  }

  #unconfirmedBeside(elements: readonly PoolElementParameter[], contact: Contact): Member[] {
    const earlier = this.#members.filter(
      ({ standing }) => standing === 'unconfirmed' || contact !== this.#contact,
    );
    if (earlier.length === 0) return earlier;
    const listed = new Set([...elements.flatMap(namesOf), ...this.outOfService.keys()]);
    return earlier
      .filter(({ element }) => !namesOf(element).some((name) => listed.has(name)))
      .slice(0, this.#settings.maxElementsPerPool - elements.length)
      .map(({ element }) => this.#member(element, 'unconfirmed'));
  }

  #member(element: PoolElementParameter, standing: MemberStanding): Member {
    const { elementId, policy, description, userTransport } = element;
    const preferred = this.#settings.selector?.preferred;
    return {
      element,
      standing,
      key: elementId,
      elementId,
      policy,
      isFallback: preferred !== undefined && !hasLabels(description?.labels, preferred),
      isLastResort: standing !== 'listed',
      addresses: addressesOf(userTransport),
    };
  }

  #setMembers(members: readonly Member[], isAnswer: boolean): void {
    this.#members = members;
    this.#picker.update(members, this.#policy, isAnswer);
  }
}

function isReported({ standing }: Member): boolean {
  return standing === 'reported';
}

/** What identifies an element. A server that has restarted has another identifier, but often its old port. */
function namesOf({ elementId, userTransport: transport }: PoolElementParameter): (number | string)[] {
  if (transport.protocol === 'opaque') return [elementId];
  return [elementId, ...transport.addresses.map((address) => `${address} ${transport.port}`)];
}
