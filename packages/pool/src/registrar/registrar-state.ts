import type { Element, PeerView, Pool, RegistrarEngine, RegistrarStatistics } from '@rserpool/pool-engine';
import { poolHandleText, serverStatus } from '@rserpool/wire';
import type { ElementDescription, MessageTransport, Policy, ServerStatus, Transport } from '@rserpool/wire';
import { fromWirePolicy } from '../options/policy.ts';

/** A pool element as a registrar knows it. */
export interface ElementState {
  /** Unique in its pool. */
  readonly elementId: number;
  /** The registrar that monitors the element. */
  readonly homeRegistrarId: number;
  /** The registration expires after this time unless the element renews it. */
  readonly registrationLifeMs: number;
  /** Where pool users connect to. */
  readonly userTransport: Transport;
  /** Where registrars connect to. */
  readonly asapTransport: MessageTransport | undefined;
  /** The pool's policy with the element's values, for example its load. */
  readonly policy: Policy;
  /** Distance in milliseconds, as its home registrar measured it. */
  readonly distanceMs: number;
  /** Host name, version and labels, if the element has sent them. */
  readonly description?: ElementDescription;
}

/** A server in any state. */
export interface RegisteredServer extends ElementState, ServerStatus {
  /** The pool's name, or its bytes as 0x… if they are not UTF-8. */
  readonly pool: string;
}

/** A pool as a registrar knows it. */
export interface PoolState {
  /** The pool's name, or its bytes as 0x… if they are not UTF-8. */
  readonly handle: string;
  /** How elements are selected. */
  readonly policyName: string;
  /** The pool's servers, from all registrars. Only {@link Registrar.servers} has those that are sick, expired or leaving. */
  readonly elements: readonly ElementState[];
}

/** A snapshot of a registrar. */
export interface RegistrarState {
  /** The registrar's identifier. */
  readonly id: number;
  /** True if the registrar has loaded the handlespace from its peers, is not rejected by them, and answers clients. */
  readonly ready: boolean;
  /** Every pool of the handlespace. */
  readonly pools: readonly PoolState[];
  /** The other registrars. */
  readonly peers: readonly PeerView[];
  /** Counters since the start. */
  readonly statistics: RegistrarStatistics;
}

export function registrarState(engine: RegistrarEngine, ready: boolean): RegistrarState {
  return {
    id: engine.id,
    ready,
    pools: [...engine.handlespace.pools()].filter(({ size }) => size > 0).map(poolState),
    peers: engine.peers(),
    statistics: engine.statistics,
  };
}

export function registeredServers({ handlespace }: RegistrarEngine): readonly RegisteredServer[] {
  return [...handlespace.pools()].flatMap((pool) => {
    const name = poolHandleText(pool.handle);
    return Array.from(pool.elements(), (element) => ({
      pool: name,
      ...serverStatus(element.description),
      ...elementState(element),
    }));
  });
}

function poolState(pool: Pool): PoolState {
  return {
    handle: poolHandleText(pool.handle),
    policyName: pool.policyName,
    elements: [...pool.elements()]
      .filter(({ description }) => description?.unfit === undefined)
      .map(elementState),
  };
}

function elementState(element: Element): ElementState {
  return {
    elementId: element.elementId,
    homeRegistrarId: element.homeRegistrarId,
    registrationLifeMs: element.registrationLifeMs,
    userTransport: element.userTransport,
    asapTransport: element.asapTransport,
    policy: fromWirePolicy(element.policy),
    distanceMs: element.distanceMs,
    ...(element.description && { description: element.description }),
  };
}
