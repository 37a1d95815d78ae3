// A shop whose front ends, cart servers and payment servers are killed while visitors buy. Every cart must be right, and every order
// charged once. Run it with `node examples/shop/main.ts`.
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { randomBytes, randomInt } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Registrar } from 'rserpool';

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
const ledger = mkdtempSync(join(tmpdir(), 'shop-'));
const env = {
  ...process.env,
  RSERPOOL_REGISTRAR: registrar.asapAddress,
  RSERPOOL_KEY: randomBytes(32).toString('hex'),
  LEDGER: ledger,
};
const children = new Set<ChildProcess>();
const frontEnds = new Map<ChildProcess, string>();
/** Cents by receipt, as the visitors have worked them out. */
const orders = new Map<string, number>();
const counts = { requests: 0, retries: 0, repeatedCharges: 0 };
const closing = new AbortController();

process.on('exit', () => {
  for (const child of children) child.kill('SIGKILL');
  rmSync(ledger, { recursive: true, maxRetries: 3 });
});

async function start(program: string): Promise<{ program: string; child: ChildProcess }> {
  const child = fork(new URL(`${program}.ts`, import.meta.url), { env });
  children.add(child);
  child.once('exit', (code) => assert.equal(code, null, `${program} has ended by itself`));
  const [address] = (await once(child, 'message')) as [string];
  if (program === 'front-end') frontEnds.set(child, address);
  child.on('message', () => counts.repeatedCharges++);
  return { program, child };
}

/** Like a browser behind a load balancer: a request that fails goes to any front end again, with the last cookie. */
async function post(path: string, jar: { cookie: string }): Promise<unknown> {
  counts.requests++;
  for (let tries = 0; tries < 10; tries++, counts.retries++) {
    const address = [...frontEnds.values()][randomInt(frontEnds.size)] ?? '';
    const response = await fetch(address + path, { method: 'POST', headers: jar }).catch(() => undefined);
    const body = await response?.json().catch(() => undefined);
    if (response === undefined || body === undefined) continue;
    jar.cookie = response.headers.get('set-cookie')?.split(';')[0] ?? jar.cookie;
    if (response.status === 503) continue;
    assert.equal(response.status, 200, JSON.stringify(body));
    return body;
  }
  throw new Error(`no answer to ${path}`);
}

async function visit(): Promise<void> {
  const jar = { cookie: '' };
  for (let couponCents = 100; !closing.signal.aborted; couponCents = 0) {
    const teas = randomInt(1, 4);
    assert.deepEqual(await post('/items/mug', jar), { mug: 1 });
    for (let tea = 1; tea <= teas; tea++) assert.deepEqual(await post('/items/tea', jar), { mug: 1, tea });
    const { receipt } = (await post('/checkout', jar)) as { receipt: string };
    assert.ok(!orders.has(receipt), 'two orders have one charge');
    orders.set(receipt, 900 + 450 * teas - couponCents);
  }
}

const programs = ['carts', 'front-end', 'payments'];
const first = await Promise.all([...programs, ...programs].map(start));
const visits = Promise.all(Array.from({ length: 10 }, visit));
for (const { program, child } of first) {
  for (const goal = orders.size + 20; orders.size < goal;) await sleep(50);
  frontEnds.delete(child);
  child.kill('SIGKILL');
  console.log(`kill -9 ${program}, after ${orders.size} orders`);
  await start(program);
}
closing.abort();
await visits;

const receipts = readdirSync(ledger).filter((name) => !name.startsWith('.'));
assert.deepEqual(
  new Map(receipts.map((name) => [name, Number(readFileSync(join(ledger, name), 'utf8'))])),
  orders,
);
console.log(`${counts.requests} requests, ${counts.retries} of them sent again: every cart was right`);
console.log(
  `${orders.size} orders, ${receipts.length} charges; ${counts.repeatedCharges} repeats were known by their key`,
);
process.exit();
