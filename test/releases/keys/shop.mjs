// A shop whose bank answers each charge with its idempotency key. Recorded keys depend on these names and inputs, so they never change.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { connect, Registrar, serve, silent } from 'rserpool';

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
const options = { registrars: [registrar.asapAddress], log: silent, timeoutMs: 100_000 };
export const bank = connect('bank', options);
export const carts = connect('carts', options);
const charge = (item, parent) => bank.charge({ item, cents: 5 }, { parent });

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
  async checkOut(_, call) {
    return [await charge(0, call), await charge(0, call), await bank.charge(1, { parent: call, key: 'tip' })];
  }
  async *repeating(_, call) {
    for (let item = 0; item < 3; item++) yield await charge(item, call);
  }
  async *skipping(_, call) {
    for (let item = call.received; item < 3; item++) yield await charge(item, call);
  }
  async *instalments(_, call) {
    await call.checkpoint();
    while (this.paid < 4) {
      const key = await charge(0, call);
      yield `${++this.paid} ${key}`;
      await call.checkpoint();
    }
  }
  async steps({ failsAt }, call) {
    const keys = [];
    while (this.paid < 3) {
      if (this.paid === failsAt) throw new Error('interrupted');
      keys.push(await charge(0, call));
      this.paid++;
      await call.checkpoint();
    }
    return keys;
  }
}

const { checkOut, repeating, skipping } = Cart.prototype;
await serve('bank', { charge: (_, call) => call.key, checkOut, repeating, skipping }, options);
await serve('carts', Cart, { ...options, key: '5e'.repeat(32) });

const line = `gateway bank carts --json --listen 127.0.0.1:0 --timeout 100s --until-stdin-ends --registrar ${registrar.asapAddress}`;
const { stdout } = spawn(process.execPath, [process.argv[2], ...line.split(' ')], {
  stdio: ['pipe', 'pipe', 'inherit'],
});
const [ready] = await once(createInterface(stdout), 'line');
export const gateway = `http://${/127\.0\.0\.1:\d+/.exec(ready)[0]}/v1`;

/** The session of a page that finds this in its storage. */
export async function pageWith(entry, onEntry = () => undefined) {
  const browser = await import('rserpool/browser');
  const storage = { getItem: () => entry, setItem: (_, text) => onEntry(text) };
  return browser.connect(`${gateway}/calls/carts`, { timeoutMs: 100_000 }).session({ storage });
}

export async function all(stream) {
  const items = [];
  for await (const item of stream) items.push(item);
  return items;
}
