// node sticky-state.mjs          prints the state file of `proxy --sticky insert`, and its cookie for each of three servers
// node sticky-state.mjs FILE     starts a proxy with the file under `stored`, and prints which servers answer those cookies
// By then, two servers have registered with other ids and the third is not registered, so only the file leads to them.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { PoolElement, Registrar, silent } from 'rserpool';

const file = process.argv[2];
const { stored } = file === undefined ? {} : JSON.parse(readFileSync(file, 'utf8'));
const ports = [8081, 8082, 8083];
const url = 'http://127.0.0.1:8001/';

process.env.STATE_DIRECTORY = process.cwd();
mkdirSync('rserpool', { mode: 0o700 });
if (stored) writeFileSync(`rserpool/${stored.name}`, stored.text, { mode: 0o600 });

await Registrar.start({ log: silent });
for (const port of ports) {
  createServer((_, response) => response.end(String(port))).listen(port, '127.0.0.1');
  if (stored && port === ports.at(-1)) continue;
  const server = { pool: 'Web', service: `tcp:127.0.0.1:${port}`, elementId: stored ? port + 100 : port };
  await PoolElement.register({ ...server, log: silent, timeoutMs: 100_000 });
}

// The file's servers expire, so the proxy's calendar stands still.
const fixedDate = '--import=data:text/javascript,Date.now=()=>1.8e12';
const words = 'proxy Web --mode http --listen 8001 --connect-timeout 100s --sticky insert'.split(' ');
// Since 1.0 the key is required, and cookies that were set without one must stay valid.
writeFileSync('sticky.key', `${'5e'.repeat(32)}\n`, { mode: 0o600 });
words.push('--sticky-key-file', 'sticky.key');
const proxy = spawn(process.execPath, [fixedDate, 'node_modules/@rserpool/cli/bin/rserpool.js', ...words], {
  stdio: ['ignore', 'pipe', 'inherit'],
});
await once(proxy.stdout, 'data');

async function save() {
  const cookies = {};
  while (Object.keys(cookies).length < ports.length) {
    const response = await fetch(url);
    cookies[await response.text()] = response.headers.get('set-cookie').split(';')[0];
  }
  proxy.kill();
  await once(proxy, 'exit');
  const [name] = readdirSync('rserpool');
  return { name, text: readFileSync(`rserpool/${name}`, 'utf8'), cookies };
}

/** Asks twice with each cookie, since round robin could find the right server once. */
async function sendCookies() {
  const answers = {};
  for (const [server, cookie] of Object.entries(stored.cookies)) {
    const ask = async () => (await fetch(url, { headers: { cookie } })).text();
    answers[server] = [await ask(), await ask()];
  }
  return answers;
}

process.stdout.write(JSON.stringify(stored ? await sendCookies() : await save()), () => process.exit());
