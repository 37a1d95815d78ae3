// A shop that answers each payment with its idempotency key. Recorded keys depend on these names and inputs, so they never change.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { connect, Registrar, serve, silent } from 'rserpool/rpc';
import * as browser from 'rserpool/rpc/browser';

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
const options = { registrars: [registrar.asapAddress], log: silent, timeoutMs: 100_000 };
export const bank = connect('bank', options);
export const carts = connect('carts', options);

class Cart {
  items = [];
  paid = 0;

  add(item) {
    this.items.push(item);
  }
  view() {
    return `${this.items.join()}, ${this.paid} paid`;
  }
  pay(_, call) {
    return call.key;
  }
}

await serve('bank', { charge: (_, call) => call.key }, { ...options, methods: ['charge'] });
await serve('carts', Cart, { ...options, methods: ['add', 'view', 'pay'], key: '5e'.repeat(32) });

const line = `node_modules/@rserpool/cli/bin/rserpool.js gateway bank carts --json --listen 127.0.0.1:0 --timeout 100s --until-stdin-ends --registrar ${registrar.asapAddress}`;
const { stdout } = spawn(process.execPath, line.split(' '), { stdio: ['pipe', 'pipe', 'inherit'] });
const [ready] = await once(createInterface(stdout), 'line');
export const gateway = `http://${/127\.0\.0\.1:\d+/.exec(ready)[0]}/v1`;

/** The session of a page that finds this in its storage. */
export function pageWith(entry) {
  const storage = { getItem: () => entry, setItem: (_, text) => (entry = text) };
  return browser.connect(`${gateway}/calls/carts`, { timeoutMs: 100_000 }).session({ storage });
}
