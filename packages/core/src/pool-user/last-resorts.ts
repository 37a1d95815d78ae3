import type { HandleResolutionResponse, PoolElementParameter } from '@rserpool/wire';
import type { Host } from '../port/host.ts';

/** The list of another registrar counts for this long, unless it sends a newer one. */
const listLifeMs = 30_000;

/**
 * A server without a control channel is an existing service, for which another process registers. It cannot turn clients away when it is
 * sick or drained, so an open connection speaks for it only this long after the registrars have lost it.
 */
const lostServiceLifeMs = 90_000;

interface OtherList {
  /** Those that the home registrar lacked. */
  readonly elements: readonly PoolElementParameter[];
  readonly withdrawn: readonly number[];
  readonly untilMs: number;
}

interface ConnectedElement {
  element: PoolElementParameter;
  connections: number;
  /** 'withdrawn': it has deregistered or is out of service, for all that is known. Only a registrar that lists it again changes that. */
  standing: 'listed' | 'lost' | 'withdrawn';
  /** When it last became 'lost'. */
  lostAtMs: number;
}

/**
 * The elements of one pool that a user may try although its home registrar does not list them:
 *
 * - those that another registrar lists, and
 * - those to which the user has an open connection.
 *
 * An element that any registrar calls withdrawn is never among them. Older registrars and RSPLIB's do not say which elements are
 * withdrawn, so an open connection does not count once such a registrar has omitted its element.
 */
export class LastResorts {
  readonly #host: Host;
  /** By the key of the registrar. */
  readonly #lists = new Map<string, OtherList>();
  readonly #connected = new Map<number, ConnectedElement>();
  /** From the home registrar's newest complete answer; 'unknown' if that did not say. */
  #withdrawnAtHome: readonly number[] | 'unknown' = [];

  constructor(host: Host) {
    this.#host = host;
  }

  get mayHaveWithdrawals(): boolean {
    return this.#withdrawnAtHome === 'unknown' || this.#withdrawnAtHome.length > 0;
  }

  /** @param isComplete the response has all the elements that the registrar would give */
  homeAnswered({ elements, withdrawn }: HandleResolutionResponse, isComplete: boolean): void {
    if (isComplete) {
      this.#withdrawnAtHome = withdrawn ?? 'unknown';
      this.#markLost();
      this.#markWithdrawn(withdrawn ?? this.#connected.keys());
    }
    this.#markListed(elements);
  }

  /** @param listedAtHome these are left out, so that none outlasts its removal by the home registrar */
  otherAnswered(
    registrarKey: string,
    listed: readonly PoolElementParameter[],
    withdrawn: readonly number[] | undefined,
    listedAtHome: readonly PoolElementParameter[],
  ): void {
    const atHome = new Set(listedAtHome.map(({ elementId }) => elementId));
    const elements = listed.filter(({ elementId }) => !atHome.has(elementId));
    this.#lists.set(registrarKey, {
      elements,
      withdrawn: withdrawn ?? [],
      untilMs: this.#host.nowMs() + listLifeMs,
    });
    if (withdrawn === undefined)
      this.#markWithdrawn([...this.#connected.keys()].filter((id) => !atHome.has(id)));
    this.#markListed(elements);
    this.#markWithdrawn(this.#withdrawnAnywhere());
  }

  /**
   * @param onLastEnded no connection to the element is left
   * @returns to be called once, when the connection has ended
   */
  noteConnection(element: PoolElementParameter, onLastEnded: () => void): () => void {
    const { elementId } = element;
    const connected: ConnectedElement = this.#connected.get(elementId) ?? {
      element,
      connections: 0,
      standing: 'listed',
      lostAtMs: 0,
    };
    connected.connections++;
    this.#connected.set(elementId, connected);
    return () => {
      if (--connected.connections > 0) return;
      this.#connected.delete(elementId);
      onLastEnded();
    };
  }

  /** Whether another registrar lists the element. */
  isListed(elementId: number): boolean {
    return this.#currentLists().some(({ elements }) =>
      elements.some((element) => element.elementId === elementId),
    );
  }

  /** All last resorts, except for those that have the identifier or an address of a known element. */
  beside(known: readonly PoolElementParameter[]): PoolElementParameter[] {
    const taken = new Set([...known.flatMap(namesOf), ...this.#withdrawnAnywhere()]);
    const listed = this.#currentLists().flatMap(({ elements }) => elements);
    const connected = [...this.#connected.values()].flatMap((one) =>
      this.#speaksFor(one) ? one.element : [],
    );
    return [...listed, ...connected].filter((element) => {
      const names = namesOf(element);
      if (names.some((name) => taken.has(name))) return false;
      for (const name of names) taken.add(name);
      return true;
    });
  }

  /** Whether the open connections are reason enough to use the element. */
  #speaksFor({ element, standing, lostAtMs }: ConnectedElement): boolean {
    if (standing !== 'lost') return standing === 'listed';
    return hasControlChannel(element) || this.#host.nowMs() - lostAtMs < lostServiceLifeMs;
  }

  #withdrawnAnywhere(): number[] {
    const atHome = this.#withdrawnAtHome === 'unknown' ? [] : this.#withdrawnAtHome;
    return [...atHome, ...this.#currentLists().flatMap(({ withdrawn }) => withdrawn)];
  }

  #currentLists(): OtherList[] {
    for (const [key, { untilMs }] of this.#lists) if (untilMs <= this.#host.nowMs()) this.#lists.delete(key);
    return [...this.#lists.values()];
  }

  /** Those that the answer lists are marked as listed right afterwards. */
  #markLost(): void {
    for (const connected of this.#connected.values()) {
      if (connected.standing !== 'listed') continue;
      connected.standing = 'lost';
      connected.lostAtMs = this.#host.nowMs();
    }
  }

  #markWithdrawn(elementIds: Iterable<number>): void {
    for (const elementId of elementIds) {
      const connected = this.#connected.get(elementId);
      if (connected !== undefined) connected.standing = 'withdrawn';
    }
  }

  #markListed(elements: readonly PoolElementParameter[]): void {
    for (const element of elements) {
      const connected = this.#connected.get(element.elementId);
      if (connected === undefined) continue;
      connected.element = element;
      connected.standing = 'listed';
    }
  }
}

function hasControlChannel({ userTransport }: PoolElementParameter): boolean {
  return 'use' in userTransport && userTransport.use === 'data-control';
}

/** What identifies an element. A server that has restarted has another identifier, but often its old port. */
export function namesOf({ elementId, userTransport: transport }: PoolElementParameter): (number | string)[] {
  if (transport.protocol === 'opaque') return [elementId];
  return [elementId, ...transport.addresses.map((address) => `${address} ${transport.port}`)];
}
