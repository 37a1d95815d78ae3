import type { Transport } from '@rserpool/wire';
import { addressesBehind } from '../../access/loopback.ts';
import type { Element } from '../../handlespace/element.ts';
import { addressesOf, sameMachine } from '../../port/addresses.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { AsapLink } from './asap-link.ts';

/**
 * Whether an association may speak for an element that is already registered:
 * - `itself`: the association that registered the element. Also one from its addresses after this registrar, as its
 *   home, has lost that association; or, if the home is a peer, one from exactly the endpoint where registrars reach
 *   the element (RFC 5352 section 3.1 rule 4).
 * - `contested`: another one from its addresses. It may be the element over TCP, a half-open association, or another
 *   process on that machine. The element has to be asked.
 * - `stranger`: one from elsewhere. It may be another element, or the same one with a new address.
 */
export type Identity = 'itself' | 'contested' | 'stranger';

export function identify(core: RegistrarCore, link: AsapLink, element: Element): Identity {
  const registeredBy = core.asap.monitor.linkOf(element);
  if (registeredBy === link) return 'itself';
  const { asapTransport, userTransport } = element;
  const { port, protocol } = link.channel.remote;
  const addresses = addressesBehind(link.channel, core.host);
  const comesFrom = (transport: Transport | undefined): boolean =>
    transport !== undefined && sameMachine(addresses, addressesOf(transport));
  const isChecked = core.asap.gate.checksAddresses(link, element.pool.handle, element.elementId);
  if (isChecked && !comesFrom(userTransport) && !comesFrom(asapTransport)) return 'stranger';
  if (element.homeRegistrarId === core.id) {
    // An association that this registrar opened proves that the element is alive, but not which one the element itself
    // uses.
    const isAttached = registeredBy?.up === true && registeredBy.openedTo === undefined;
    return isAttached ? 'contested' : 'itself';
  }
  const isItsEndpoint = protocol === asapTransport?.protocol && port === asapTransport.port;
  return isItsEndpoint && comesFrom(asapTransport) ? 'itself' : 'contested';
}
