// Calls a framework's `handler` routes as a page does: the cart of docs/rpc/frameworks.md, and probes.js mounted in the same way.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { dirname } from 'node:path';
import { connect } from 'rserpool/rpc/browser';

const patient = { timeoutMs: 3_600_000, silenceTimeoutMs: 3_600_000 };
const key = randomBytes(32).toString('hex');

/** Copies a file that mounts the carts, so that the copy mounts the probes. */
export function copyForProbe(from, to) {
  mkdirSync(dirname(to), { recursive: true });
  writeFileSync(to, readFileSync(from, 'utf8').replaceAll('carts', 'probes'));
}

/** Each function starts a server at the port that it gets. Without the second, one server has both routes. */
export async function checkHandler(startCarts, startProbes) {
  process.env.RSERPOOL_KEY = key;
  const carts = await siteOf(startCarts);
  const probes = startProbes ? await siteOf(startProbes) : carts;
  const sites = [...new Set([carts, probes])];

  const cart = sessionAt(carts, 'carts');
  assert.equal(await cart.add({ apples: 2 }), 2);
  const foreign = sessionAt(carts, 'carts', { headers: { origin: 'https://other.example' } });
  await assert.rejects(foreign.add({ apples: 1 }), { code: 'wrong-origin' });
  await checkDisconnect(probes);

  const probe = sessionAt(probes, 'probes');
  const items = [];
  for await (const item of probe.withSteps()) {
    if (items.push(item) === 2) break;
    await kill(sites, item.pid);
    for (const site of sites) site.server = site.start();
  }
  const [first, second] = items;
  assert.equal(second.id, first.id);
  assert.notEqual(second.pid, first.pid);
  await probes.server.printed(/source 2 is cancelled/);
  assert.deepEqual(await probe.read(), [{ id: first.id, items: 2 }]);
  assert.equal(await cart.add({ apples: 3 }), 5);
  await kill(sites, second.pid);
  delete process.env.RSERPOOL_KEY; // a build must not need it
}

/** Only the end of the connection tells the server that this reader is gone. */
async function checkDisconnect(site) {
  const probe = sessionAt(site, 'probes');
  const { value } = await probe.plain()[Symbol.asyncIterator]().next();
  assert.equal(typeof value, 'number');
  await probe.close();
  await site.server.printed(/the plain stream is cancelled/);
}

function sessionAt({ origin }, pool, options) {
  return connect(`${origin}/api/${pool}`, { ...patient, headers: { origin }, ...options }).session();
}

async function siteOf(startAt) {
  const holder = createServer().listen(0, '127.0.0.1');
  await once(holder, 'listening');
  const { port } = holder.address();
  await once(holder.close(), 'close');
  const start = () => startAt(String(port));
  return { origin: `http://127.0.0.1:${port}`, start, server: start() };
}

/** @param routePid runs the route, which under `next dev` is a child of the server */
async function kill(sites, routePid) {
  for (const pid of new Set([routePid, ...sites.map(({ server }) => server.child.pid)]))
    process.kill(pid, 'SIGKILL');
  await Promise.all(sites.map(({ server }) => server.ended));
}
