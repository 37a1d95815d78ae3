// The client of every scenario. It calls and streams without end, and compares each answer with a count of its own.
// It prints a line of JSON for each fault and each slow answer, and its tally twice a second.
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'rserpool/rpc';

/** The class of deploy/server.mjs. */
type Order = new () => {
  add(input: { apples: number }): number;
  track(input: { steps: number }): AsyncGenerator<number>;
};

export interface Tally {
  /** How often the slowest of its loops has finished. */
  readonly rounds: number;
  readonly calls: number;
  readonly streams: number;
  readonly failovers: number;
}

const slowSeconds = 7;
const tally = { calls: 0, streams: 0, failovers: 0 };
const loops: { rounds: number }[] = [];
const options = { onFailover: () => tally.failovers++ };
const orders = connect<Order>('orders', options);

async function repeat(name: string, pauseMs: number, round: () => Promise<void>): Promise<never> {
  const loop = { rounds: 0 };
  loops.push(loop);
  for (; ; loop.rounds++) {
    const startMs = performance.now();
    await round().catch((error: unknown) =>
      console.log(JSON.stringify({ fault: `${name}: ${String(error)}` })),
    );
    const seconds = Math.round((performance.now() - startMs) / 1_000);
    if (seconds >= slowSeconds) console.log(JSON.stringify({ slow: name, seconds }));
    await sleep(pauseMs);
  }
}

function expect(found: number, expected: number): void {
  if (found !== expected) throw new Error(`the answer is ${found} instead of ${expected}`);
}

async function add(order: ReturnType<typeof orders.session>, expected: number): Promise<void> {
  expect(await order.add({ apples: 1 }), expected);
  tally.calls++;
}

function keepBusy(client: typeof orders): void {
  for (let i = 0; i < 3; i++) {
    const order = client.session();
    let apples = 0;
    void repeat('a lasting session', 300, () => add(order, ++apples));
  }
  void repeat('a stream', 0, async () => {
    const steps = 5;
    let count = 0;
    for await (const step of client.session().track({ steps })) expect(step, count++);
    expect(count, steps);
    tally.streams++;
  });
}

keepBusy(orders);
// The policy goes by load, so only a preference makes sure that a server which a scenario cuts off has sessions.
const host = process.env['PREFERRED_HOST'];
keepBusy(connect<Order>('orders', { ...options, ...(host !== undefined && { preferLabels: { host } }) }));

void repeat('a new session', 300, () => add(orders.session(), 1));

// Only a new client looks up names, and needs handshakes with a registrar and a server.
void repeat('a new client', 1_000, async () => {
  const fresh = connect<Order>('orders', options);
  await add(fresh.session(), 1).finally(() => fresh.close());
});

setInterval(() => {
  const rounds = Math.min(...loops.map((loop) => loop.rounds));
  console.log(JSON.stringify({ rounds, ...tally } satisfies Tally));
}, 500);
