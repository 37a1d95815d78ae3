import {
  idText,
  type MessageTransport,
  policyText,
  type PoolElementParameter,
  type PoolHandle,
  poolHandleText,
  printable,
  type Transport,
  transportText,
} from '@rserpool/wire';
import type { Output } from '../output/output.ts';

/** The state of a registrar, as `rserpool dump` prints it and `/state` serves it. */
export interface RegistrarView {
  readonly registrarId: number;
  readonly pools: readonly PoolView[];
  /** Other registrars. */
  readonly peers: readonly PeerView[];
}

interface PeerView {
  readonly registrarId: number;
  /** Its ENRP endpoint; undefined until it has announced it. */
  readonly transport: MessageTransport | undefined;
}

export interface PoolView {
  readonly poolHandle: PoolHandle;
  /** Sorted by identifier. */
  readonly elements: readonly PoolElementParameter[];
}

export function byElementId(a: PoolElementParameter, b: PoolElementParameter): number {
  return a.elementId - b.elementId;
}

export function byPoolHandle(a: PoolView, b: PoolView): number {
  if (a.poolHandle === b.poolHandle) return 0;
  return a.poolHandle < b.poolHandle ? -1 : 1;
}

/** Where users connect to. Whether registrars do the same matters only to `dump`. */
export function userAddressText(transport: Transport): string {
  return transportText(transport).replace('+control', '');
}

/** What a server says about itself, safe to print; empty where it says nothing. */
export function descriptionTexts({
  description,
}: PoolElementParameter): Record<'host' | 'version' | 'labels' | 'owner' | 'state', string> {
  const { host = '', version = '', ...others } = description?.labels ?? {};
  return {
    host: printable(host),
    version: printable(version),
    labels: printable(
      Object.entries(others)
        .map((label) => label.join('='))
        .join(','),
    ),
    owner: printable(description?.owner ?? ''),
    state: description?.state ?? 'serving',
  };
}

/** Prints readable tables. */
export function printView(view: RegistrarView, output: Output): void {
  const elementCount = view.pools.reduce((count, pool) => count + pool.elements.length, 0);
  const owned = view.pools.flatMap(({ elements }) =>
    elements.filter((element) => isOwn(view, element)),
  ).length;
  output.line(
    `registrar ${idText(view.registrarId)}: ${view.pools.length} pools, ${elementCount} elements (${owned} own), ${view.peers.length} peers`,
  );
  if (elementCount > 0) {
    output.line('');
    output.table(
      ['pool', 'element', 'policy', 'home', 'life', 'address', 'registers from'],
      elementRows(view),
    );
  }
  const servers = serverRows(view);
  if (servers.length > 0) {
    output.line('');
    output.table(['element', 'host', 'version', 'state', 'identity', 'labels'], servers);
  }
  if (view.peers.length > 0) {
    output.line('');
    output.table(['peer', 'address', 'elements'], peerRows(view));
  }
}

function serverRows({ pools }: RegistrarView): readonly (readonly string[])[] {
  const described = pools
    .flatMap(({ elements }) => elements)
    .filter(({ description }) => description !== undefined);
  return described.map((element) => {
    const { host, version, state, owner, labels } = descriptionTexts(element);
    return [idText(element.elementId), host, version, state, owner, labels].map((cell) => cell || '-');
  });
}

function peerRows({ pools, peers }: RegistrarView): readonly (readonly string[])[] {
  const elements = pools.flatMap((pool) => pool.elements);
  return peers.map(({ registrarId, transport }) => [
    idText(registrarId),
    transport === undefined ? 'not yet known' : transportText(transport),
    String(elements.filter(({ homeRegistrarId }) => homeRegistrarId === registrarId).length),
  ]);
}

function elementRows(view: RegistrarView): readonly (readonly string[])[] {
  return view.pools.flatMap(({ poolHandle, elements }) =>
    elements.map((element) => [
      poolHandleText(poolHandle),
      idText(element.elementId),
      policyText(element.policy),
      isOwn(view, element) ? `${idText(element.homeRegistrarId)} (this)` : idText(element.homeRegistrarId),
      lifeText(element.registrationLifeMs),
      transportText(element.userTransport),
      element.asapTransport === undefined ? '-' : transportText(element.asapTransport),
    ]),
  );
}

function isOwn(view: RegistrarView, element: PoolElementParameter): boolean {
  return element.homeRegistrarId === view.registrarId;
}

function lifeText(lifeMs: number): string {
  return lifeMs === Infinity ? 'endless' : `${lifeMs / 1000}s`;
}
