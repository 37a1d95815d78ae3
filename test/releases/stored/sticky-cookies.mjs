// node sticky-cookies.mjs          prints the cookie that `proxy --sticky insert` sets for each of three servers
// node sticky-cookies.mjs FILE     sends those under `stored` in the file, and prints which servers answer
// Cookies depend on the servers' addresses, so the ports are fixed and the program needs its own network namespace.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { PoolElement, Registrar, silent } from 'rserpool';

const command = 'node_modules/@rserpool/cli/bin/rserpool.js';
const serverPorts = [8081, 8082, 8083];
const proxyPorts = {
  '--sticky insert': 8001,
  '--sticky insert:srv --sticky-key-file sticky.key': 8002,
};

async function collectCookies(url) {
  const cookies = {};
  while (Object.keys(cookies).length < serverPorts.length) {
    const response = await fetch(url);
    cookies[await response.text()] = response.headers.get('set-cookie').split(';')[0];
  }
  return cookies;
}

/** Asks twice with each cookie, since round robin could find the right server once. */
async function sendCookies(url, cookies) {
  const answers = {};
  for (const [server, cookie] of Object.entries(cookies)) {
    const ask = async () => (await fetch(url, { headers: { cookie } })).text();
    answers[server] = [await ask(), await ask()];
  }
  return answers;
}

process.env.STATE_DIRECTORY = process.cwd(); // the state of earlier runs would hide a change of the cookies
writeFileSync('sticky.key', `${'5e'.repeat(32)}\n`, { mode: 0o600 });
await Registrar.start({ log: silent });
for (const port of serverPorts) {
  createServer((_, response) => response.end(String(port))).listen(port, '127.0.0.1');
  const service = `tcp:127.0.0.1:${port}`;
  await PoolElement.register({ pool: 'Web', service, elementId: port, log: silent, timeoutMs: 100_000 });
}

const file = process.argv[2];
const { stored } = file === undefined ? {} : JSON.parse(readFileSync(file, 'utf8'));
const output = {};
for (const [flags, port] of Object.entries(proxyPorts)) {
  // Since 1.0 the key is required, and cookies that were set without one must stay valid.
  const addedKey = flags.includes('sticky.key') ? '' : ' --sticky-key-file sticky.key';
  const args = `proxy Web --mode http --listen ${port} --connect-timeout 100s ${flags}${addedKey}`.split(' ');
  const proxy = spawn(process.execPath, [command, ...args], { stdio: ['ignore', 'pipe', 'inherit'] });
  await once(proxy.stdout, 'data');
  const url = `http://127.0.0.1:${port}/`;
  output[flags] = stored ? await sendCookies(url, stored[flags]) : await collectCookies(url);
}
process.stdout.write(JSON.stringify(output), () => process.exit());
