import {
  descriptionTexts,
  isFit,
  type RegistrarView,
  type ServerEntry,
  stateCounts,
} from '@rserpool/operations';
import { counted } from '@rserpool/live-page/wording';
import { idText, policyText, type PoolElementParameter, poolHandleText, transportText } from '@rserpool/wire';
import type { Output } from './output.ts';

/** Prints readable tables. */
export function printView(view: RegistrarView, output: Output): void {
  const elementCount = view.pools.reduce((count, pool) => count + pool.elements.length, 0);
  const owned = view.pools.flatMap(({ elements }) =>
    elements.filter((element) => isOwn(view, element)),
  ).length;
  const unfit = stateCounts(view.servers.filter((server) => !isFit(server)));
  const besides = unfit.map(([state, count]) => `${count} ${state}`).join(', ');
  const [pools, peers] = [view.pools.length, view.peers.length];
  const counts = `${counted(pools, 'pool')}, ${counted(elementCount, 'server')} (${owned} own), ${counted(peers, 'peer')}`;
  output.line(`registrar ${idText(view.registrarId)}: ${counts}${besides && `; besides them ${besides}`}`);
  if (view.servers.length > 0) {
    output.line('');
    output.table(
      ['pool', 'server', 'policy', 'home', 'life', 'address', 'registers from'],
      elementRows(view),
    );
  }
  const described = view.servers.filter(({ description }) => description !== undefined);
  if (described.length > 0) {
    output.line('');
    printDescriptions(described, output);
  }
  if (view.peers.length > 0) {
    output.line('');
    output.table(['peer', 'address', 'servers'], peerRows(view));
  }
}

/** The last four columns are there only if a server has something to say in them. */
function printDescriptions(servers: readonly ServerEntry[], output: Output): void {
  const head = [
    'server',
    'host',
    'version',
    'state',
    'identity',
    'labels',
    'certificate expires',
    'reason',
    'errors',
    'latency',
  ];
  const rows = servers.map((server) => {
    const { host, version, stateText, owner, labels, errors, latency, certificateExpiry, reason } =
      descriptionTexts(server);
    return [
      idText(server.elementId),
      host,
      version,
      stateText,
      owner,
      labels,
      certificateExpiry,
      reason,
      errors,
      latency,
    ];
  });
  const used = head.map((_, column) => column < head.length - 4 || rows.some((row) => row[column] !== ''));
  const cellsOf = (row: readonly string[]): string[] =>
    row.filter((_, column) => used[column]).map((cell) => cell || '-');
  output.table(cellsOf(head), rows.map(cellsOf));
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
  return view.servers.map((element) => [
    poolHandleText(element.poolHandle),
    idText(element.elementId),
    policyText(element.policy),
    isOwn(view, element) ? `${idText(element.homeRegistrarId)} (this)` : idText(element.homeRegistrarId),
    lifeText(element.registrationLifeMs),
    transportText(element.userTransport),
    element.asapTransport === undefined ? '-' : transportText(element.asapTransport),
  ]);
}

function isOwn(view: RegistrarView, element: PoolElementParameter): boolean {
  return element.homeRegistrarId === view.registrarId;
}

function lifeText(lifeMs: number): string {
  return lifeMs === Infinity ? 'endless' : `${lifeMs / 1000}s`;
}
