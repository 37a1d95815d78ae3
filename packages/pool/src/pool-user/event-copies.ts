import type { FailoverStarted, SessionElement } from '@rserpool/pool-engine';
import { outgoingMessage } from '../messages/application-message.ts';

export function copyElement(element: SessionElement): SessionElement {
  return { ...element, transport: { ...element.transport, addresses: [...element.transport.addresses] } };
}

/** The engine keeps using the originals: it sends the messages again, and the addresses belong to the cache. */
export function copyFailover<Event extends FailoverStarted>(event: Event): Event {
  const copies = new Map(
    event.undelivered.map((message) => [message, outgoingMessage(message.data, message)]),
  );
  const notResent = event.notResent.map((message) => copies.get(message) ?? message);
  return { ...event, from: copyElement(event.from), undelivered: [...copies.values()], notResent };
}
