import type { HandleTableResponse, ListResponse } from '@rserpool/wire';
import { Alarm } from '../alarm.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { EnrpLink } from './enrp-links.ts';
import { tableRequested } from './handle-table.ts';

/** Pause before mentors that refused are asked again. RFC 5353 sections 3.2.2.2 and 3.2.3 say "a few seconds". */
const retryMs = 300;

/**
 * Time to connect to another registrar and get its answer. That registrar may even run where this one ran before its
 * restart.
 */
const namesakeMs = 500;

/** A possible mentor and how far it has been asked. */
interface Candidate {
  /** `starting`: it refused to send its list because it is initializing itself; `busy`: it refused to send its handle table. */
  state: 'untried' | 'asked' | 'starting' | 'busy' | 'failed';
}

/**
 * Initialization (RFC 5353 section 3.2): finds a mentor among the configured peers and those heard on the ENRP server
 * channel (section 3.2.2.1), and loads its list of peers and its handlespace. Candidates are tried in turn.
 *
 * Registrars that start at the same time refuse each other's requests. To resolve this, the registrar with the highest
 * identifier continues alone as soon as it has met only such candidates, and the others ask it again. After a time
 * limit every registrar continues alone, and the audits make their handlespaces equal.
 */
export class MentorHunt {
  readonly #core: RegistrarCore;
  readonly #candidates = new Map<EnrpLink, Candidate>();
  #mentor: EnrpLink | undefined;
  /** Limits the time for the mentor's answer. */
  readonly #answer: Alarm;
  /** Expires when refused requests may be repeated. */
  readonly #retry: Alarm;
  /** Limits the whole hunt. */
  readonly #limit: Alarm;
  #isDiscovering = false;
  #isLoading = false;

  constructor(core: RegistrarCore) {
    this.#core = core;
    this.#answer = new Alarm(core.host);
    this.#retry = new Alarm(core.host);
    this.#limit = new Alarm(core.host);
  }

  start(): void {
    const { host, settings } = this.#core;
    const { initializationLimitMs, mentorDiscoveryMs } = settings.timers;
    this.#limit.set(initializationLimitMs, () => this.#limitReached());
    if (settings.multicast) {
      this.#isDiscovering = true;
      this.#core.enrp.presences.solicit();
      host.setTimer(mentorDiscoveryMs, () => {
        this.#isDiscovering = false;
        this.#next();
      });
    }
    this.#next();
  }

  stop(): void {
    this.#answer.cancel();
    this.#retry.cancel();
    this.#limit.cancel();
  }

  /** An association can be used: one that this registrar opened is up, or a peer has sent a message on one that it opened. */
  linkFound(link: EnrpLink): void {
    if (this.#core.phase !== 'initializing' || this.#candidates.has(link)) return;
    this.#candidates.set(link, { state: 'untried' });
    this.#next();
  }

  linkDown(link: EnrpLink): void {
    this.#candidates.delete(link);
    if (this.#mentor === link) {
      this.#mentor = undefined;
      this.#isLoading = false;
    }
    this.#next();
  }

  /** The last hope may have been a name that leads nowhere. */
  namesLookedUp(): void {
    this.#next();
  }

  /** @returns false if no list was requested on this association */
  listReceived(link: EnrpLink, message: ListResponse): boolean {
    if (this.#mentor !== link) return false;
    if (message.rejected) {
      this.#giveUp(link, 'starting');
      return true;
    }
    for (const { transport } of message.servers) this.#core.enrp.introductions.introduce(transport);
    // A registrar with the same identifier must get a chance to say so before this one treats that registrar's elements
    // as its own.
    if (message.servers.every(({ registrarId }) => registrarId !== this.#core.id)) this.#requestTable(link);
    else this.#core.host.setTimer(namesakeMs, () => this.#requestTable(link));
    return true;
  }

  /** @returns false if no table was requested on this association */
  pageReceived(link: EnrpLink, message: HandleTableResponse): boolean {
    if (this.#mentor !== link) return false;
    if (message.rejected) {
      this.#giveUp(link, 'busy');
      return true;
    }
    for (const { poolHandle, elements } of message.pools) {
      for (const element of elements) {
        if (element.homeRegistrarId !== 0) this.#core.enrp.peerElements.store(poolHandle, element);
      }
    }
    if (message.more) this.#requestTable(link);
    else this.#end(link.peerId);
    return true;
  }

  #next(): void {
    if (this.#core.phase !== 'initializing' || this.#mentor !== undefined) return;
    for (const [link, candidate] of this.#candidates) {
      if (candidate.state !== 'untried') continue;
      candidate.state = 'asked';
      this.#requestList(link);
      return;
    }
    if (this.#isDiscovering || this.#core.enrp.introductions.isConnecting) return;
    if (this.#hasPriority()) this.#end(undefined);
    else if (!this.#retry.isSet) this.#retry.set(retryMs, () => this.#tryAgain());
  }

  /** Whether nobody can be a mentor, and no other starting registrar has a higher identifier. */
  #hasPriority(): boolean {
    for (const [link, { state }] of this.#candidates) {
      if (state === 'busy') return false;
      if (state === 'starting' && (link.peerId ?? 0) > this.#core.id) return false;
    }
    return true;
  }

  #tryAgain(): void {
    for (const candidate of this.#candidates.values()) {
      if (candidate.state !== 'failed') candidate.state = 'untried';
    }
    this.#next();
  }

  #requestList(link: EnrpLink): void {
    this.#mentor = link;
    this.#awaitAnswer(link);
    link.send({ type: 'list-request', senderId: this.#core.id, receiverId: link.peerId ?? 0 });
  }

  #requestTable(link: EnrpLink): void {
    if (this.#core.phase !== 'initializing' || this.#mentor !== link) return;
    this.#isLoading = true;
    this.#awaitAnswer(link);
    const receiverId = link.peerId ?? 0;
    tableRequested(this.#core, link);
    link.send({
      type: 'handle-table-request',
      senderId: this.#core.id,
      receiverId,
      ownChildrenOnly: false,
      wantsUnfit: true,
    });
  }

  #awaitAnswer(link: EnrpLink): void {
    this.#answer.set(this.#core.settings.timers.maxTimeNoResponseMs, () => this.#giveUp(link, 'failed'));
  }

  #giveUp(link: EnrpLink, state: Candidate['state']): void {
    this.#answer.cancel();
    this.#mentor = undefined;
    this.#isLoading = false;
    this.#candidates.set(link, { state });
    this.#next();
  }

  /** A download that makes progress has a timer of its own. */
  #limitReached(): void {
    if (!this.#isLoading) this.#end(undefined);
    else this.#limit.set(this.#core.settings.timers.maxTimeNoResponseMs, () => this.#limitReached());
  }

  #end(mentorId: number | undefined): void {
    if (this.#core.phase !== 'initializing') return;
    this.stop();
    this.#mentor = undefined;
    this.#core.serve(mentorId);
  }
}
