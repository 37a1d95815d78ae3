// Hosts the files of examples/react, with what they leave to the app: a login, a payment provider and a warehouse.
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { type IncomingMessage, type RequestListener, type ServerResponse, createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { until } from '@rserpool/testkit/until';
import { buildSync } from 'esbuild';
import { textOf } from './recipes.ts';

interface Order {
  readonly orderId: string;
  readonly user: string;
  readonly cents: number;
}

interface App {
  readonly api: RequestListener;
  userOf(cookie: string | undefined): string | undefined;
  renderPage(user: string): string;
}

/** An HTTP service that acts once for each idempotency key, and knows nothing of the library. */
class Provider {
  /** By idempotency key. */
  readonly orders = new Map<unknown, Order>();
  requests = 0;
  status = 200;
  /** While true, requests have their effect, but get no reply. */
  isHolding = false;

  async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const order = (await json(request)) as Order;
    const key = request.headers['idempotency-key'];
    this.requests++;
    if (this.status === 200 && !this.orders.has(key)) this.orders.set(key, order);
    await until(() => !this.isHolding);
    response.writeHead(this.status).end();
  }
}

export const payments = new Provider();
export const warehouse = new Provider();
/** `loginStatus` is how a proxy answers calls without a login; undefined if it passes them on. */
export const proxy: { loginStatus: number | undefined } = { loginStatus: undefined };

const server = createServer(route).listen(0, '127.0.0.1');
await once(server, 'listening');
export const siteUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

const services = `
  import { CallError } from 'rserpool/rpc';
  const post = (path) => async (order, key) => {
    const request = { method: 'POST', headers: { 'idempotency-key': key }, body: JSON.stringify(order) };
    const { status } = await fetch('${siteUrl}' + path, request);
    if (status === 402) throw new CallError('declined', 'Your card was declined.');
    if (status !== 200) throw new Error('status ' + status);
  };
  export const charge = post('/charge');
  export const ship = post('/ship');
  export const userOf = (cookie = '') => /user=(\\w+)/.exec(cookie)?.[1];`;
const entry = `
  import { nodeListener } from 'rserpool/rpc/handler';
  import { carts } from './carts.js';
  export const api = nodeListener(carts);
  export { renderPage } from './render.jsx';
  export { userOf } from './services.js';`;

const root = fileURLToPath(new URL('../../..', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'rserpool-react-'));
symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
process.on('exit', () => rmSync(folder, { recursive: true }));
let client = '';
let app: App;
let deploys = 0;

/** The example's code by file name. It must contain what docs/rpc/react.md quotes. */
function exampleFiles(): Map<string, string> {
  const example = join(root, 'examples/react');
  const names = readdirSync(example).filter((name) => /\.jsx?$/.test(name));
  const files = new Map(names.map((name) => [name, readFileSync(join(example, name), 'utf8')]));
  const withoutSpaces = (text: string): string => text.replace(/\s/g, '');
  const code = withoutSpaces([...files.values()].join(''));
  for (const [, quoted = ''] of textOf('rpc/react.md').matchAll(/```jsx?\n(.*?)```/gs))
    assert.ok(
      code.includes(withoutSpaces(quoted)),
      `examples/react lacks what docs/rpc/react.md quotes:\n${quoted}`,
    );
  return files;
}

/**
 * Bundles React's development build, which runs effects twice and reports hydration errors. React is the chat example's.
 * @param edit changes the code of each file
 */
export function build(edit = (code: string): string => code): void {
  execSync('node scripts/install-if-missing.js examples/chat', { cwd: root, stdio: 'inherit' });
  const files = exampleFiles().set('services.js', services).set('entry.js', entry);
  for (const [name, code] of files) writeFileSync(join(folder, name), edit(code));
  const nodePaths = [join(root, 'examples/chat/node_modules')];
  const options = { absWorkingDir: folder, nodePaths, bundle: true, jsx: 'automatic' } as const;
  client = buildSync({ ...options, entryPoints: ['client.jsx'], write: false }).outputFiles[0]?.text ?? '';
  buildSync({
    ...options,
    entryPoints: ['entry.js'],
    outfile: 'server.mjs',
    platform: 'node',
    format: 'esm',
    external: ['rserpool', 'zod'],
    banner: { js: "const require = (await import('node:module')).createRequire(import.meta.url);" },
  });
}

/** Replaces the app by a new instance, whose state key repeats this hex digit. */
export async function deploy(keyDigit: string): Promise<void> {
  process.env['RSERPOOL_KEY'] = keyDigit.repeat(64);
  app = (await import(`${join(folder, 'server.mjs')}?${++deploys}`)) as App;
}

function route(request: IncomingMessage, response: ServerResponse): void {
  const { url = '' } = request;
  const user = app.userOf(request.headers.cookie);
  const send = (type: string, body: string): unknown => response.setHeader('content-type', type).end(body);
  const askForLogin = (status: number): unknown => response.writeHead(status, { location: '/login' }).end();

  if (url.startsWith('/api/carts/')) {
    if (user === undefined && proxy.loginStatus !== undefined) askForLogin(proxy.loginStatus);
    else app.api(request, response);
  } else if (url === '/charge') void payments.serve(request, response);
  else if (url === '/ship') void warehouse.serve(request, response);
  else if (url === '/client.js') send('text/javascript', client);
  else if (url === '/logout') response.writeHead(303, { location: '/login', 'set-cookie': 'user=' }).end();
  else if (url === '/' && user !== undefined) send('text/html', app.renderPage(user));
  else send('text/html', '<h1>Login</h1>');
}
