import {
  type MessageTransport,
  type PoolElementParameter,
  type PoolHandle,
  printable,
  type ServerState,
  serverStates,
  type ServerStatus,
  serverStatus,
  type Transport,
  transportText,
} from '@rserpool/wire';

/** As in the alerts of deploy/prometheus-alerts.yaml. */
const expiryWarningMs = 14 * 86_400_000;

/** The state of a registrar, as `rserpool dump` prints it and `/state` serves it. */
export interface RegistrarView {
  readonly registrarId: number;
  /** Without sick, expired and leaving servers. */
  readonly pools: readonly PoolView[];
  /** In every state, sorted by pool and identifier. */
  readonly servers: readonly ServerEntry[];
  /** Other registrars. */
  readonly peers: readonly PeerView[];
}

export interface ServerEntry extends PoolElementParameter, ServerStatus {
  readonly poolHandle: PoolHandle;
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

/** Whether it is neither sick nor expired nor leaving. Only these are listed and counted in `pools`. */
export function isFit({ description }: PoolElementParameter): boolean {
  return description?.unfit === undefined;
}

/** How many servers are in each state other than serving, where there are any. */
export function stateCounts(servers: readonly ServerStatus[]): readonly (readonly [ServerState, number])[] {
  return serverStates
    .map((state) => [state, servers.filter((server) => server.state === state).length] as const)
    .filter(([state, count]) => state !== 'serving' && count > 0);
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
  return transportText('use' in transport ? { ...transport, use: 'data' } : transport);
}

/** What a server says about itself, safe to print; empty where it says nothing. */
export function descriptionTexts({ description }: PoolElementParameter): DescriptionTexts {
  const { state, reason } = serverStatus(description);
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
    // Whoever reads "drained" may switch the machine off.
    stateText: state === 'drained' && description?.state === 'draining' ? 'draining' : state,
    reason: printable(reason),
    errors: description?.errorPercent === undefined ? '' : `${description.errorPercent} %`,
    latency: description?.latencyMs === undefined ? '' : `${description.latencyMs} ms`,
    certificateExpiry: nearExpiryText(description?.certificateExpiresAtMs),
  };
}

type DescriptionTexts = Record<
  | 'host'
  | 'version'
  | 'labels'
  | 'owner'
  | 'stateText'
  | 'reason'
  | 'certificateExpiry'
  | 'errors'
  | 'latency',
  string
>;

/** Empty unless that time is near or past. */
function nearExpiryText(atMs = Infinity): string {
  return atMs - Date.now() > expiryWarningMs ? '' : new Date(atMs).toISOString().replace(/\.\d+/, '');
}
