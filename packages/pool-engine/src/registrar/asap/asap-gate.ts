import { idText } from '@rserpool/wire';
import type { AsapMessage, PoolHandle } from '@rserpool/wire';
import type { AccessRules, Principal } from '../../access/access-rules.ts';
import { denialCause, memberScopeConflict, scopeConflict } from '../../access/denial.ts';
import type { Element } from '../../handlespace/element.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { AsapLink } from './asap-link.ts';

/** Keeps out ASAP messages from other operation scopes, servers without a scope, and messages that the access rules deny (RFC 5355 sections 2.2 to 2.4). */
export class AsapGate {
  readonly #core: RegistrarCore;

  constructor(core: RegistrarCore) {
    this.#core = core;
  }

  /** Whether the message may be handled. If not, its sender has been told why. */
  admits(link: AsapLink, message: AsapMessage): boolean {
    if (link.isExpelled) return false;
    const { access, settings } = this.#core;
    const conflict = scopeDenial(settings.scope, message);
    if (conflict !== undefined) {
      this.#core.denied('scope', conflict, link.channel);
      this.#expel(link, conflict);
      return false;
    }
    const denial = access && this.#denial(access, link, message);
    if (denial === undefined) return true;
    this.#core.denied('access', denial, link.channel);
    const answer = negativeAnswer(message, denial);
    if (answer !== undefined) link.send(answer);
    if (access?.knows(link.channel) === false) this.#expel(link, denial);
    return false;
  }

  /** The identity that an element belongs to when it registers on this association. */
  ownerOn({ channel, openedTo }: AsapLink, element: Element | undefined): string | undefined {
    // With pre-shared keys, an association that this registrar opened has the name of its own key.
    const isCalled = openedTo !== undefined && this.#core.access?.allows(channel, 'registrar') !== false;
    return (isCalled ? element?.description?.owner : undefined) ?? channel.identity;
  }

  /** Whether an element that registers on this association may name only the addresses that the association comes from. */
  checksAddresses(link: AsapLink, pool: PoolHandle, elementId: number): boolean {
    const { access, handlespace, settings } = this.#core;
    if (!settings.checkAddresses) return false;
    const owner = this.ownerOn(link, handlespace.find(pool, elementId));
    return access?.allows(provedOn(link, owner), 'advertise', pool) !== true;
  }

  /** Ends what earlier rules have allowed and these do not. */
  rulesChanged(access: AccessRules): void {
    const { asap, changes, handlespace, id } = this.#core;
    for (const element of [...handlespace.ownedBy(id)]) {
      const owner = provedOn(asap.monitor.linkOf(element), element.description?.owner);
      // Without an association its alternative names are unknown, so its next message decides.
      if (owner === undefined || (typeof owner === 'string' && access.judgesNames)) continue;
      if (!access.allows(owner, 'serve', element.pool.handle)) changes.remove(element, 'denied');
    }
    for (const link of asap.links.all()) {
      const { channel } = link;
      if (channel.identity === undefined || link.isExpelled) continue;
      const denial = access.knows(channel)
        ? [...link.subscriptions.keys()].map((pool) => lookUpDenial(access, channel, pool)).find(Boolean)
        : access.denial(channel, 'use');
      if (denial === undefined) continue;
      this.#core.denied('access', denial, link.channel);
      this.#expel(link, denial);
    }
  }

  #denial(access: AccessRules, link: AsapLink, message: AsapMessage): string | undefined {
    switch (message.type) {
      case 'handle-resolution':
      case 'endpoint-unreachable':
        return lookUpDenial(access, link.channel, message.poolHandle);
      case 'registration':
        return this.#elementDenial(access, link, message.poolHandle, message.element.elementId);
      case 'deregistration':
      case 'endpoint-keep-alive-ack':
        return this.#elementDenial(access, link, message.poolHandle, message.elementId);
      default: // the registrar only counts the others
        return undefined;
    }
  }

  #elementDenial(
    access: AccessRules,
    link: AsapLink,
    pool: PoolHandle,
    elementId: number,
  ): string | undefined {
    const element = this.#core.handlespace.find(pool, elementId);
    const identity = this.ownerOn(link, element);
    const isForeign = (element?.description?.owner ?? identity) !== identity;
    return (
      access.denial(provedOn(link, identity), 'serve', pool) ??
      (isForeign ? `access denied: element ${idText(elementId)} belongs to another identity` : undefined)
    );
  }

  #expel(link: AsapLink, text: string): void {
    link.isExpelled = true;
    link.send({ type: 'error', causes: [denialCause(text)] });
    link.channel.close();
  }
}

function scopeDenial(own: string | undefined, message: AsapMessage): string | undefined {
  if (message.type === 'registration') return memberScopeConflict(own, message.scope, 'servers');
  return 'scope' in message ? scopeConflict(own, message.scope) : undefined;
}

/** An element's owner, with its alternative names if this association is its own. */
function provedOn(link: AsapLink | undefined, owner: string | undefined): Principal {
  return owner !== undefined && link?.channel.identity === owner ? link.channel : owner;
}

/** Servers look up their own pool, to recommend each other and to share sessions. Operators and registrars see everything anyway. */
function lookUpDenial(access: AccessRules, peer: Principal, pool: PoolHandle): string | undefined {
  const isAllowed =
    access.allows(peer, 'use', pool) ||
    access.allows(peer, 'serve', pool) ||
    access.allows(peer, 'operate') ||
    access.allows(peer, 'registrar');
  return isAllowed ? undefined : access.denial(peer, 'use', pool);
}

function negativeAnswer(request: AsapMessage, text: string): AsapMessage | undefined {
  const causes = [denialCause(text)];
  switch (request.type) {
    case 'handle-resolution': {
      const { poolHandle } = request;
      return { type: 'handle-resolution-response', subscribed: false, poolHandle, elements: [], causes };
    }
    case 'registration': {
      const { poolHandle, element } = request;
      return {
        type: 'registration-response',
        rejected: true,
        poolHandle,
        elementId: element.elementId,
        causes,
      };
    }
    case 'deregistration':
      return { ...request, type: 'deregistration-response', causes };
    default:
      return undefined;
  }
}
