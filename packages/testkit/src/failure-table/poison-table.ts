// A request that kills its server: how many servers it costs with each kind of client, with all layers of retries together.

/** How the request kills. `block` stops the event loop until a supervisor ends the process. */
export const deaths = ['exit', 'heap', 'block'] as const;
export type Death = (typeof deaths)[number];

/** The value of `maxDeliveryAttempts` in the rows that set it. */
export const loweredLimit = 2;
/** A subscription that does not give up is cancelled after this many servers, which is more than any limit of the table. */
export const cancelAfterServers = 12;

/** What one request must cost. */
export interface Cost {
  /** Deaths of servers, in which a restarted server counts again. */
  readonly least: number;
  readonly most: number;
  /** The error's code, or the status of the response. */
  readonly failure: string;
}

export interface PoisonClient {
  /** Its row of the table in docs/reference/limits.md. */
  readonly manualRow: string;
  readonly service: 'messages' | 'commits' | 'object' | 'class' | 'http' | 'sip' | 'jobs';
  /** The command that stands between the client and the pool. */
  readonly front?: 'gateway' | 'two gateways' | 'proxy' | 'dispatcher';
  /** A firewall drops the errors that report a closed port. */
  readonly dropsIcmp?: boolean;
  /** The method that kills, if the client makes calls. */
  readonly method?: string;
  /** With default options. The client has no row for a death that is missing. */
  readonly costs: Readonly<Partial<Record<Death, Cost>>>;
  /** The failure with `maxDeliveryAttempts`, if the client has that option. */
  readonly loweredFailure?: string;
}

const exactly = (servers: number, failure: string): Cost => ({ least: servers, most: servers, failure });
const always = (cost: Cost): Record<Death, Cost> => ({ exit: cost, heap: cost, block: cost });

function session(service: 'messages' | 'commits'): PoisonClient {
  const costs = always(exactly(5, 'gave-up'));
  return { manualRow: 'A message session', service, costs, loweredFailure: 'gave-up' };
}

function call(method: string): PoisonClient {
  const costs = always(exactly(5, 'gave-up'));
  return { manualRow: callRow, service: 'object', method, costs, loweredFailure: 'gave-up' };
}

function http(manualRow: string, crashes: number, blocks: number): PoisonClient {
  const costs = { ...always(exactly(crashes, '502')), block: exactly(blocks, '504') };
  return { manualRow, service: 'http', front: 'proxy', costs };
}

const callRow = 'A call or a stream, with all its retries';
const unary = call('kill');
const stream = call('killAfterItems');
const steps: PoisonClient = { ...call('killInStep'), service: 'class' };
const liveStream = call('killLive');

export const poisonClients = {
  session: session('messages'),
  'session with commits': session('commits'),
  call: unary,
  'call with its default timeout': {
    manualRow: callRow,
    service: 'object',
    method: 'kill',
    // The timeout is 10 s. Leaving a server takes 5 s and then 10 s, or from 3.4 s each if SCTP has unacknowledged data.
    costs: { exit: exactly(5, 'gave-up'), block: { least: 2, most: 3, failure: 'timeout' } },
  },
  'call that a hook retries': unary,
  'call in a busy session': { ...unary, service: 'class' },
  'stream without items': call('killBeforeItems'),
  'stream with items': stream,
  'live stream': liveStream,
  'call with steps': steps,
  'browser call': { ...unary, front: 'gateway' },
  'browser stream with items': { ...stream, front: 'gateway' },
  'browser live stream': { ...liveStream, front: 'gateway' },
  'browser call with steps': { ...steps, front: 'gateway' },
  'browser call with steps and two gateways': { ...steps, front: 'two gateways' },
  'JSON call': { ...unary, front: 'gateway' },
  'proxy GET': http('The HTTP proxy: GET, HEAD, OPTIONS, TRACE, PUT or DELETE', 2, 2),
  'proxy PUT': http('The HTTP proxy: GET, HEAD, OPTIONS, TRACE, PUT or DELETE', 2, 1),
  'proxy POST': http('The HTTP proxy: other methods', 1, 1),
  SARA: {
    manualRow: 'SARA',
    service: 'sip',
    front: 'dispatcher',
    costs: always(exactly(2, '500')),
  },
  // A restart between two probes hides the first crash, so that a retransmission kills that server again.
  'SARA without ICMP': {
    manualRow: 'SARA, if a server restarts between two probes',
    service: 'sip',
    front: 'dispatcher',
    dropsIcmp: true,
    costs: { exit: { least: 2, most: 3, failure: '500' } },
  },
  run: { manualRow: '`run`', service: 'jobs', costs: always(exactly(5, 'job failed')) },
} as const satisfies Record<string, PoisonClient>;

export type PoisonClientName = keyof typeof poisonClients;

export interface PoisonRow {
  readonly name: string;
  readonly clientName: PoisonClientName;
  readonly client: PoisonClient;
  readonly death: Death;
  readonly maxDeliveryAttempts: number | undefined;
  readonly cost: Cost;
}

function rowsOf(clientName: PoisonClientName, death: Death): PoisonRow[] {
  const client: PoisonClient = poisonClients[clientName];
  const cost = client.costs[death];
  if (cost === undefined) return [];
  const name = `${clientName}, ${death}`;
  const row = { name: `${name}, default`, clientName, client, death, maxDeliveryAttempts: undefined, cost };
  if (client.loweredFailure === undefined) return [row];
  const lowered = { maxDeliveryAttempts: loweredLimit, cost: exactly(loweredLimit, client.loweredFailure) };
  return [row, { ...row, ...lowered, name: `${name}, lowered` }];
}

export const poisonRows = deaths.flatMap((death) =>
  (Object.keys(poisonClients) as PoisonClientName[]).flatMap((name) => rowsOf(name, death)),
);
