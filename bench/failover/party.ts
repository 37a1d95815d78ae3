// A registrar, a server or a client of the failover benchmark, in its own process. Its argument is a `PartyOptions` as JSON.
import { setTimeout as sleep } from 'node:timers/promises';
import { Registrar, preSharedKeyTls, silent } from 'rserpool';
import type { TransportName } from 'rserpool';
import { apis } from './apis.ts';
import type { ApiName, Client, Counter } from './apis.ts';

export interface PartyOptions {
  readonly role: 'registrar' | 'server' | 'client';
  readonly api: ApiName;
  readonly transport: TransportName;
  /** The registrar's host, or for the other roles its address. */
  readonly address: string;
}

/** What a client is told. It answers 'start' when all sessions are open, and the others with the time of the slowest request. */
export type Order =
  | { readonly do: 'start'; readonly sessions: number; readonly pauseMs: number }
  | { readonly do: 'forget' | 'stop' }
  | { readonly do: 'connect'; readonly clients: number };

const { role, api, transport, address } = JSON.parse(process.argv[2] ?? '') as PartyOptions; // written by run.ts
const key = Buffer.alloc(32, 1);
const network =
  transport === 'tls'
    ? { tls: preSharedKeyTls({ identity: 'bench', key, keyOf: () => key }) }
    : { transport };
const options = { registrars: [address], ...network, log: silent };

/** Sessions that each count up, one request at a time. */
class Load {
  slowestMs = 0;
  readonly #client = apis[api].connect(options);
  #isStopped = false;
  #loops: Promise<void>[] = [];

  async start(sessions: number, pauseMs: number): Promise<void> {
    const counters = await Promise.all(Array.from({ length: sessions }, () => this.#client.open()));
    this.#loops = counters.map((counter) => this.#count(counter, pauseMs));
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#loops);
    await this.#client.close();
  }

  async #count(counter: Counter, pauseMs: number): Promise<void> {
    for (let expected = 1; !this.#isStopped; expected += 1) {
      await sleep(pauseMs * (0.5 + Math.random()));
      const startMs = performance.now();
      const count = await counter();
      if (count !== expected) throw new Error(`a session counted ${count} instead of ${expected}`);
      this.slowestMs = Math.max(this.slowestMs, performance.now() - startMs);
    }
  }
}

/** @returns the time until each of some new clients has its first answer */
async function firstRequestsMs(count: number): Promise<number> {
  const startMs = performance.now();
  const clients = Array.from({ length: count }, (): Client => apis[api].connect(options));
  await Promise.all(clients.map(async (client) => (await client.open())()));
  const elapsedMs = performance.now() - startMs;
  await Promise.all(clients.map((client) => client.close()));
  return elapsedMs;
}

let load: Load | undefined;

async function obey(order: Order): Promise<number> {
  if (order.do === 'connect') return firstRequestsMs(order.clients);
  if (order.do === 'start') await (load = new Load()).start(order.sessions, order.pauseMs);
  if (order.do === 'stop') await load?.stop();
  if (order.do === 'forget' && load !== undefined) load.slowestMs = 0;
  return load?.slowestMs ?? NaN;
}

process.on('disconnect', () => process.exit());
if (role === 'registrar') {
  const addresses = { asap: `${address}:0`, enrp: `${address}:0` };
  process.send?.((await Registrar.start({ ...addresses, ...network, log: silent })).asapAddress);
} else {
  if (role === 'server') await apis[api].serve(options);
  else process.on('message', (order: Order) => void obey(order).then((answer) => process.send?.(answer)));
  process.send?.('ready');
}
