// Next.js builds, minified as by default, and runs the recipes of docs/rpc/frameworks.md. Its development server survives edits.
import assert from 'node:assert/strict';
import { exec } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { serve } from 'rserpool/rpc';
import { checkReloads, setVersion, shownCommands, start } from '../lib/checking.js';
import { checkHandler, copyForProbe } from '../lib/handler-check.js';
import { checkLogins } from '../lib/login-check.js';
import { serverOptions } from '../lib/network.js';
import { Order } from '../lib/order.js';

const next = 'node_modules/next/dist/bin/next';
let cookie = '';

/** Not `fetch`, which has time limits. */
async function ask(url, type, body) {
  const headers = { cookie, origin: new URL(url).origin, ...(type && { 'content-type': type }) };
  const sent = request(url, { method: type ? 'POST' : 'GET', headers, agent: false }).end(body);
  const [response] = await once(sent, 'response');
  const answer = await text(response);
  assert.equal(response.statusCode, 200, `${url}: ${answer}`);
  cookie = response.headers['set-cookie']?.[0].split(';')[0] ?? cookie;
  return answer;
}

/** The token in the cookie carries one order through a route handler, a server action, and a change of the server. */
async function orderApples(site) {
  cookie = '';
  const first = start('order-server.mjs');
  await first.printed(/serving orders/);
  assert.equal(await ask(`${site}/order`, 'application/json', '2'), '2');
  const form = new FormData();
  form.set(/\$ACTION_ID_\w+/.exec(await ask(site))[0], '');
  form.set('apples', '3');
  const posted = new Response(form);
  await ask(site, posted.headers.get('content-type'), await posted.text());
  const second = await serve('orders', Order, serverOptions(['add']));
  first.child.kill('SIGTERM');
  await first.ended;
  assert.equal(await ask(`${site}/order`, 'application/json', '5'), '10');
  rmSync('jar', { force: true });
  for (const { command, output } of shownCommands('curl')) {
    const env = { ...process.env, no_proxy: '*' };
    const { stdout } = await promisify(exec)(command.replace('localhost:3000', site), { env });
    assert.equal(stdout, output);
  }
  await second.drain();
}

async function running(command, check) {
  const { child, printed } = start(next, command, '--hostname', '127.0.0.1', '--port', '0');
  const exited = once(child, 'exit');
  const site = await printed(/http:\/\/127\.0\.0\.1:\d+/);
  await printed(/Ready/);
  await check(async () => JSON.parse(await ask(`${site}/version`)), site);
  await orderApples(site);
  child.kill('SIGTERM');
  await exited;
}

const startAt = (command) => (port) => start(next, command, '--hostname', '127.0.0.1', '--port', port);

copyForProbe('app/api/carts/[method]/route.js', 'app/api/probes/[method]/route.js');
setVersion(1);
await running('dev', (load) => checkReloads(load));
await checkHandler(startAt('dev'));

const build = start(next, 'build');
await build.printed(/\/order/);
assert.equal(await build.ended, 0);
await running('start', async (load, site) => {
  assert.equal((await load()).ids.length, 2);
  await checkLogins(site);
});
await checkHandler(startAt('start'));
process.exit(0);
