// The kinds of work, and the interface of a system that serves them.

export const connections = 5;
export const queryMs = 100;
export const computeMs = 20;
export const stepsPerCall = 3;
/** What a stream yields after its query. */
export const items = ['first row', 'second row'];

const queriesPerSecond = (connections * 1_000) / queryMs;
const computationsPerSecond = 1_000 / computeMs;

/** Each kind, with the calls that one server can finish in a second. */
export const capacities = {
  'one-method': queriesPerSecond,
  'ten-methods': queriesPerSecond,
  streams: queriesPerSecond,
  steps: queriesPerSecond / stepsPerCall,
  compute: computationsPerSecond,
  'wait-compute': computationsPerSecond,
  messages: queriesPerSecond,
};
export type Kind = keyof typeof capacities;

export const kindsOfSystems = {
  rserpool: Object.keys(capacities) as Kind[],
  moleculer: ['one-method', 'ten-methods', 'streams', 'compute', 'wait-compute'],
  grpc: ['one-method', 'ten-methods', 'streams', 'compute', 'wait-compute'],
} satisfies Record<string, Kind[]>;
export type SystemName = keyof typeof kindsOfSystems;

export function methodsOf(kind: Kind): string[] {
  return Array.from({ length: kind === 'ten-methods' ? 10 : 1 }, (_, index) => `method${index}`);
}

/** One kind on one system, as each of its processes is told. */
export interface Row {
  readonly system: SystemName;
  readonly kind: Kind;
  /** The built checkout whose library is measured. */
  readonly checkout: string;
  readonly registrar: string;
  readonly cachePort: number;
  readonly serverPorts: readonly number[];
  /** Moleculer's client listens too. */
  readonly clientPort: number;
  /** An answer that takes longer is no goodput. */
  readonly timeoutMs: number;
  /** Our client is given no timeout. `timeoutMs` is then its default. */
  readonly usesDefaultTimeout: boolean;
}

/** What a handler does for the call with this number. A call with steps does it in each step. */
export type Work = (id: number) => Promise<void>;

export interface Client {
  call(method: string, id: number): Promise<unknown>;
  /** `overloaded`, `timeout`, or the system's own name for another failure. */
  codeOf(error: unknown): string;
  /** How often a call has left its server as dead. Only our RPC client reports that. */
  falseFailovers?(): number;
}

export interface System {
  serve(row: Row, serverIndex: number, work: Work): Promise<void>;
  connect(row: Row): Promise<Client>;
}
