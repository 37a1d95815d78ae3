import { CallbackEvent } from './event-queue.ts';
import type { VirtualNode } from './virtual-node.ts';

type GroupHandler<M> = (message: M, sourceAddress: string) => void;

interface Member<M> {
  readonly node: VirtualNode;
  readonly onMessage: GroupHandler<M>;
  hasLeft: boolean;
}

/**
 * A multicast group for messages of one type: datagrams between the first addresses of the members, so unordered, lost
 * where the link is cut, and subject to all else that a link does.
 */
export class VirtualGroup<M> {
  readonly #members = new Map<GroupHandler<M>, Member<M>>();

  /** @returns leaves the group */
  join(node: VirtualNode, onMessage: GroupHandler<M>): () => void {
    const member = { node, onMessage, hasLeft: false };
    this.#members.set(onMessage, member);
    return () => {
      member.hasLeft = true;
      if (this.#members.get(onMessage) === member) this.#members.delete(onMessage);
    };
  }

  /** To every member but those of the sender itself. */
  send(sender: VirtualNode, message: M): void {
    for (const member of this.#members.values()) {
      if (!member.node.alive) this.#members.delete(member.onMessage);
      else if (member.node !== sender) this.#sendTo(member, sender, message);
    }
  }

  #sendTo(member: Member<M>, sender: VirtualNode, message: M): void {
    const { clock } = sender.network;
    const source = sender.address;
    const direction = sender.network.link(source, member.node.address).direction(source);
    const arrive = (): void => {
      if (!direction.isCut && !member.hasLeft) member.onMessage(message, source);
    };
    const { lost, delayMs, duplicateDelayMs } = direction.fate(clock.nowMs, 0);
    if (!lost) clock.schedule(new CallbackEvent(member.node, 'datagram', arrive), delayMs);
    if (duplicateDelayMs !== undefined)
      clock.schedule(new CallbackEvent(member.node, 'datagram', arrive), duplicateDelayMs);
  }
}
