import { deviations, selectorText, serverStateOf, takesWork } from '@rserpool/wire';
import type {
  ElementDescription,
  LabelSelector,
  Policy,
  PoolElementParameter,
  PoolHandle,
  ServerState,
  Transport,
  TransportUse,
} from '@rserpool/wire';
import { failuresOf } from '../policies/guarded-policy.ts';
import type { PolicyDefinition, PolicyOrder } from '../policies/policy-definition.ts';
import type { Host } from '../port/host.ts';
import { wordSum } from './checksum.ts';
import type { Element, ElementRecord } from './element.ts';
import { LabelledOrder } from './labelled-order.ts';

/** A pool: the elements under one handle. They share policy type, transport protocol and transport use. */
export interface Pool {
  readonly handle: PoolHandle;
  /** Name of its policy in the registry. */
  readonly policyName: string;
  /** The protocol of its elements' user transports. */
  readonly transportProtocol: Transport['protocol'];
  /** How often its custom policy has failed, in any pool. */
  readonly policyFailures: number;
  /** Its elements, without the unfit ones. So it can be 0. */
  readonly size: number;
  /** Elements that an operator has taken out of service. They count in `size`, but are never selected. */
  readonly drainedCount: number;
  /** The elements that are neither serving nor slow. */
  readonly outOfService: ReadonlySet<Element>;
  /** When the first certificate of its elements expires, in milliseconds since 1970. Looks at every element. */
  readonly certificateExpiresAtMs: number | undefined;
  /** How often elements were selected since the pool came into being. */
  readonly selectionCount: number;
  /** Whether RSPLIB's registrars can store the pool. */
  readonly isForRsplib: boolean;
  /** How many elements have this state. */
  count(state: ServerState): number;
  /** The elements, the oldest first, with the unfit ones. The pool may change during the iteration. */
  elements(): Iterable<Element>;
}

/** Transport use of a user transport. Only SCTP and TCP can have a value other than 'data'. */
export function transportUse(transport: Transport): TransportUse {
  return 'use' in transport ? transport.use : 'data';
}

function isForRsplib(handle: PoolHandle, { policy, userTransport }: PoolElementParameter): boolean {
  const { poolHandlesAboveBytes, transports, policies } = deviations.rsplib.lacks;
  return (
    handle.length <= poolHandlesAboveBytes &&
    !transports.includes(userTransport.protocol) &&
    !policies.includes(policy.name)
  );
}

/** Label selectors for which a pool keeps an order. For one more the oldest is dropped, and rebuilt when it is needed. */
const maxSelectors = 256;

const selectorKeys = new WeakMap<LabelSelector, string>();

/** Whether the element may be selected. */
export function isInService({ description }: Pick<Element, 'description'>): boolean {
  return takesWork(serverStateOf(description));
}

/** Whether the element may be selected only if no other can. */
export function isSlow({ description }: Pick<Element, 'description'>): boolean {
  return serverStateOf(description) === 'slow';
}

/** Whether the element is sick, expired or leaving. To peers, tools and observers that know no such states, it has left its pool. */
export function isUnfit({ description }: Pick<Element, 'description'>): boolean {
  return description?.unfit !== undefined;
}

/** The handlespace's own view of a pool. The first element decides on policy type and transport (RFC 5352 section 3.1). */
export class PoolRecord implements Pool {
  readonly handle: PoolHandle;
  /** The handlespace that contains the pool, to recognize elements of another handlespace. */
  readonly handlespace: unknown;
  readonly policy: PolicyDefinition;
  /** Has the serving elements. */
  readonly order: PolicyOrder<ElementRecord>;
  readonly handleSum: number;
  readonly isForRsplib: boolean;
  readonly transportProtocol: Transport['protocol'];
  readonly transportUse: TransportUse;
  /** Policy and transport of the element that created the pool, for the texts of rejections. */
  readonly founder: { readonly policy: Policy; readonly userTransport: Transport };
  readonly #elementsById = new Map<number, ElementRecord>(); // key: identifier | 0, which V8 stores as a small integer
  readonly #freeSlots: number[] = [];
  readonly #counts = { serving: 0, slow: 0, sick: 0, expired: 0, drained: 0, leaving: 0 };
  readonly outOfService = new Set<ElementRecord>();
  #labelled: Map<string, LabelledOrder> | undefined;
  drainedCount = 0;
  selectionCount = 0;

  constructor(
    handle: PoolHandle,
    policy: PolicyDefinition,
    order: PolicyOrder<ElementRecord>,
    founder: PoolElementParameter,
    handlespace: unknown,
  ) {
    this.handle = handle;
    this.handlespace = handlespace;
    this.policy = policy;
    this.order = order;
    this.handleSum = wordSum(handle);
    this.isForRsplib = isForRsplib(handle, founder);
    this.founder = { policy: founder.policy, userTransport: founder.userTransport };
    this.transportProtocol = founder.userTransport.protocol;
    this.transportUse = transportUse(founder.userTransport);
  }

  get policyName(): string {
    return this.policy.name;
  }

  get policyFailures(): number {
    return failuresOf(this.policy);
  }

  get size(): number {
    return this.#counts.serving + this.#counts.slow + this.drainedCount;
  }

  /** The same with the unfit elements. */
  get listedCount(): number {
    return this.#elementsById.size;
  }

  get certificateExpiresAtMs(): number | undefined {
    let earliestMs = Infinity;
    for (const { description } of this.elements())
      earliestMs = Math.min(earliestMs, description?.certificateExpiresAtMs ?? Infinity);
    return earliestMs === Infinity ? undefined : earliestMs;
  }

  count(state: ServerState): number {
    return this.#counts[state];
  }

  elements(): Iterable<ElementRecord> {
    return this.#elementsById.values();
  }

  find(elementId: number): ElementRecord | undefined {
    return this.#elementsById.get(elementId | 0);
  }

  /** A slot for a new element. The slots in use are always below the largest size that the pool has had. */
  takeSlot(): number {
    return this.#freeSlots.pop() ?? this.#elementsById.size;
  }

  add(element: ElementRecord): void {
    this.#elementsById.set(element.elementId | 0, element);
    this.#enter(element);
  }

  /** The element's values have changed, and perhaps its description. */
  update(element: ElementRecord, description: ElementDescription | undefined): void {
    const before = element.description;
    if (before !== description && JSON.stringify(before) !== JSON.stringify(description)) {
      this.#leave(element);
      element.description = description;
      this.#enter(element);
    } else if (isInService(element)) {
      if (!isSlow(element)) this.order.update(element);
      if (this.#labelled !== undefined) for (const order of this.#labelled.values()) order.update(element);
    }
  }

  remove(element: ElementRecord): void {
    this.#elementsById.delete(element.elementId | 0);
    this.#leave(element);
    this.#freeSlots.push(element.slot);
  }

  /** The order of the elements in this state that a selector wants. */
  orderFor(selector: LabelSelector, state: 'serving' | 'slow', host: Host): LabelledOrder {
    let key = selectorKeys.get(selector);
    if (key === undefined) selectorKeys.set(selector, (key = selectorText(selector)));
    if (state === 'slow') key = `@slow\n${key}`;
    const orders = (this.#labelled ??= new Map<string, LabelledOrder>());
    const known = orders.get(key);
    if (known !== undefined) return known;
    const [oldest = ''] = orders.keys();
    if (orders.size >= maxSelectors) orders.delete(oldest);
    const order = new LabelledOrder(selector, state, () => this.policy.createOrder(host));
    for (const element of this.elements()) order.add(element);
    orders.set(key, order);
    return order;
  }

  #enter(element: ElementRecord): void {
    this.#counts[serverStateOf(element.description)]++;
    if (isInService(element)) {
      if (!isSlow(element)) this.order.add(element);
      if (this.#labelled !== undefined) for (const order of this.#labelled.values()) order.add(element);
    } else this.#countOutOfService(element, 1);
  }

  #leave(element: ElementRecord): void {
    this.#counts[serverStateOf(element.description)]--;
    if (isInService(element)) {
      if (!isSlow(element)) this.order.remove(element);
      if (this.#labelled !== undefined) for (const order of this.#labelled.values()) order.remove(element);
    } else this.#countOutOfService(element, -1);
  }

  #countOutOfService(element: ElementRecord, change: 1 | -1): void {
    if (change > 0) this.outOfService.add(element);
    else this.outOfService.delete(element);
    if (!isUnfit(element)) this.drainedCount += change;
  }
}
