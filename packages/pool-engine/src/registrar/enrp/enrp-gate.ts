import { poolHandleText } from '@rserpool/wire';
import type { DrainRequest, EnrpMessage } from '@rserpool/wire';
import type { AccessRules } from '../../access/access-rules.ts';
import { denialCause, denialIn, memberScopeConflict } from '../../access/denial.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { EnrpLink } from './enrp-links.ts';
import { usableNames } from '../../access/spiffe.ts';

/**
 * Lets only registrars of this operation scope become peers (RFC 5355 section 2.5). Operators use the same port. They are served here
 * and never enter the peer list, so the identifier that they claim has no effect.
 */
export class EnrpGate {
  readonly #core: RegistrarCore;

  constructor(core: RegistrarCore) {
    this.#core = core;
  }

  /** Whether the message is one of a peer. Any other has been dealt with. */
  admits(link: EnrpLink, message: EnrpMessage): boolean {
    const { access } = this.#core;
    if (message.type === 'error') link.denial ??= denialIn(message.causes);
    if (link.denial !== undefined) {
      link.channel.close();
      return false;
    }
    const conflict = this.#scopeDenial(link, message);
    const isPeer = access?.allows(link.channel, 'registrar') !== false && message.type !== 'drain-request';
    if (conflict !== undefined) this.#expel(link, 'scope', conflict);
    else if (isPeer) return true;
    else this.#serveOperator(link, message);
    return false;
  }

  /** Whether an association that this registrar has opened leads to a registrar. If not, what waits to be sent on it is dropped. */
  admitsCalled(link: EnrpLink): boolean {
    link.denial = this.#core.access?.denial(link.channel, 'registrar');
    if (link.denial === undefined) return true;
    this.#core.denied('access', link.denial, link.channel);
    link.channel.abort();
    return false;
  }

  /** Ends what earlier rules have allowed and these do not. */
  rulesChanged(access: AccessRules): void {
    for (const link of this.#core.enrp.links.all()) {
      const isOperator =
        !link.isBound && link.openedTo === undefined && access.allows(link.channel, 'operate');
      const denial = link.isUp && !isOperator ? access.denial(link.channel, 'registrar') : undefined;
      if (denial !== undefined) this.#expel(link, 'access', denial);
    }
  }

  /** A registrar with a scope begins each association that it opens with a presence. One without may begin with an update. */
  #scopeDenial(link: EnrpLink, message: EnrpMessage): string | undefined {
    const { scope } = this.#core.settings;
    if (message.type === 'presence') {
      link.hasSentPresence = true;
      return memberScopeConflict(scope, message.scope, 'registrars');
    }
    const isUnannounced = link.openedTo === undefined && !link.hasSentPresence;
    return isUnannounced && message.type === 'handle-update'
      ? memberScopeConflict(scope, undefined, 'registrars')
      : undefined;
  }

  #serveOperator(link: EnrpLink, message: EnrpMessage): void {
    const { access, enrp, settings } = this.#core;
    const isOperation = ['list-request', 'handle-table-request', 'drain-request'].includes(message.type);
    const denial = access?.denial(link.channel, isOperation ? 'operate' : 'registrar');
    if (denial !== undefined) {
      this.#expel(link, 'access', denial);
      return;
    }
    if (settings.scope !== undefined) enrp.presences.answer(link); // for the operator to compare
    if (message.type === 'list-request') enrp.lists.requested(link, message);
    else if (message.type === 'handle-table-request') enrp.tables.requested(undefined, link, message);
    else if (message.type === 'drain-request') this.#passOn(message, access && operatorOn(link, access));
  }

  /** The element decides, and registers its new state. So the state follows it to every later home. */
  #passOn({ action, poolHandle, elementId }: DrainRequest, operator: string | undefined): void {
    const { asap, handlespace, host, settings } = this.#core;
    const element = handlespace.find(poolHandle, elementId);
    if (element?.description?.state === undefined || element.asapTransport === undefined) return;
    host.log('info', 'drain requested', { action, pool: poolHandleText(poolHandle), elementId, operator });
    const link = asap.monitor.linkOf(element) ?? asap.links.open(element.asapTransport);
    const order = { action, elementId, ...(operator !== undefined && { operator }) };
    const timeoutMs = settings.timers.keepAliveTimeoutMs;
    const question = { poolHandle, elementId, home: false, timeoutMs, ignoresEarlier: true, order };
    asap.inquiries.ask(link, question, () => asap.links.closeIdle(link));
  }

  #expel(link: EnrpLink, kind: 'access' | 'scope', text: string): void {
    link.denial = text;
    this.#core.denied(kind, text, link.channel);
    link.send({ type: 'error', senderId: this.#core.id, receiverId: 0, causes: [denialCause(text)] });
    link.channel.close();
  }
}

/** The element judges the operator too, so it needs the alternative name if only that has the role. */
function operatorOn({ channel }: EnrpLink, access: AccessRules): string | undefined {
  const { identity, names } = usableNames(channel);
  if (access.allows(identity, 'operate')) return identity;
  return names.find((name) => access.allows({ identity: name, names: [name] }, 'operate'));
}
