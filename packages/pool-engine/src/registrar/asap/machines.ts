// Which clients, elements and peers share a machine, and so may learn each other's loopback addresses.
import type { IpAddress } from '@rserpool/wire';
import { hasLoopback, isFromThisMachine } from '../../access/loopback.ts';
import type { Ends } from '../../access/loopback.ts';
import type { Element } from '../../handlespace/element.ts';
import { sameMachine } from '../../port/addresses.ts';
import type { Peer } from '../enrp/peer.ts';
import type { RegistrarCore } from '../registrar-core.ts';

/** The registrar's own machine, or the addresses of another one; none if they are unknown. */
export type Machine = 'here' | readonly IpAddress[];

/**
 * The machines of loopback elements whose home has died: their next home may run elsewhere. The key is the element's ASAP transport,
 * so an entry ends when another process registers the identifier.
 */
const orphans = new WeakMap<object, Machine>();

export function isSameMachine(one: Machine, other: Machine): boolean {
  return one === 'here' || other === 'here' ? one === other : sameMachine(one, other);
}

/** The machine at the other end of a channel. */
export function machineAt({ host }: RegistrarCore, ends: Ends): Machine {
  // The first test nearly always decides, and spares each element of an answer a look at the clock.
  return isFromThisMachine(ends) || isFromThisMachine(ends, host.ownAddresses())
    ? 'here'
    : ends.remote.addresses;
}

export function machineOfPeer(core: RegistrarCore, peer: Peer | undefined): Machine {
  const ends = peer?.link?.channel ?? (peer?.transport && { local: undefined, remote: peer.transport });
  if (ends !== undefined) return machineAt(core, ends);
  // A mentor names owners before they are heard. Whoever listens only on loopback has all its peers here.
  return core.settings.enrpTransports.every(hasLoopback) ? 'here' : [];
}

/** Where an element with a loopback address runs: beside the registrar that took its registration. */
export function machineOfElement(core: RegistrarCore, element: Element): Machine {
  const link = core.asap.monitor.linkOf(element);
  if (link !== undefined) return machineAt(core, link.channel);
  const { asapTransport, homeRegistrarId } = element;
  return (
    orphans.get(asapTransport ?? element) ??
    (homeRegistrarId === core.id ? 'here' : machineOfPeer(core, core.enrp.peers.get(homeRegistrarId)))
  );
}

/** To be called before a peer is forgotten. */
export function rememberMachines(core: RegistrarCore, peer: Peer): void {
  for (const element of core.handlespace.ownedBy(peer.id))
    if (hasLoopback(element.userTransport))
      orphans.set(element.asapTransport ?? element, machineOfElement(core, element));
}
