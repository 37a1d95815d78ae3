import { hasLabels, serverStateOf } from '@rserpool/wire';
import type { LabelSelector, Policy, ServerState } from '@rserpool/wire';
import type { PolicyMember, PolicyOrder } from '../policies/policy-definition.ts';
import type { Element, ElementRecord } from './element.ts';

/** Elements with the required labels; the first `preferredCount` of them have the preferred ones too. */
export interface LabelledSelection {
  readonly elements: readonly Element[];
  readonly preferredCount: number;
}

/** An element in one more order. Slot and counter are its own, so that orders do not disturb each other. */
class Member implements PolicyMember {
  readonly element: ElementRecord;
  readonly elementId: number;
  readonly slot: number;
  readonly order: PolicyOrder<Member>;
  degradationCounter = 0;

  constructor(element: ElementRecord, slot: number, order: PolicyOrder<Member>) {
    this.element = element;
    this.elementId = element.elementId;
    this.slot = slot;
    this.order = order;
  }

  get policy(): Policy {
    return this.element.policy;
  }

  get distanceMs(): number {
    return this.element.distanceMs;
  }
}

/**
 * Applies a pool's policy to the elements of one state that a selector wants. Filtering the pool's own order would be unfair: of two
 * neighbours in a round robin of ten, the first would get nine turns.
 */
export class LabelledOrder {
  readonly #selector: LabelSelector;
  readonly #state: ServerState;
  readonly #preferred: PolicyOrder<Member>;
  readonly #others: PolicyOrder<Member>;
  readonly #members = new Map<ElementRecord, Member>();
  readonly #freeSlots: number[] = [];

  constructor(
    selector: LabelSelector,
    state: ServerState,
    createOrder: <M extends PolicyMember>() => PolicyOrder<M>,
  ) {
    this.#selector = selector;
    this.#state = state;
    this.#preferred = createOrder();
    this.#others = createOrder();
  }

  add(element: ElementRecord): void {
    const labels = element.description?.labels;
    if (serverStateOf(element.description) !== this.#state) return;
    if (!hasLabels(labels, this.#selector.required)) return;
    const order = hasLabels(labels, this.#selector.preferred) ? this.#preferred : this.#others;
    const member = new Member(element, this.#freeSlots.pop() ?? this.#members.size, order);
    this.#members.set(element, member);
    order.add(member);
  }

  update(element: ElementRecord): void {
    const member = this.#members.get(element);
    if (member === undefined) return;
    member.degradationCounter = 0;
    member.order.update(member);
  }

  remove(element: ElementRecord): void {
    const member = this.#members.get(element);
    if (member === undefined) return;
    this.#members.delete(element);
    this.#freeSlots.push(member.slot);
    member.order.remove(member);
  }

  select(items: number, increments: number | undefined): LabelledSelection {
    const elements = this.#preferred.select(items, increments).map(({ element }) => element);
    const preferredCount = elements.length;
    if (preferredCount < Math.min(items, this.#members.size))
      for (const { element } of this.#others.select(items - preferredCount, increments))
        elements.push(element);
    return { elements, preferredCount };
  }
}
