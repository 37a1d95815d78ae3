// The message API: a server that finishes its messages after the client's close, `await using`'s methods, and a server's own policy.
import { PoolElement, PoolUser, Registrar, silent } from 'rserpool';

const policyModule = {
  name: 'fastest',
  type: 0x80000010,
  report: ({ capacity }) => Uint8Array.of(0, 0, 0, capacity),
  accepts: () => true,
  createOrder() {
    const members = new Set();
    const speedOf = ({ policy }) => policy.data[3];
    return {
      add: (member) => members.add(member),
      update() {},
      remove: (member) => members.delete(member),
      select: (count) => [...members].sort((a, b) => speedOf(b) - speedOf(a)).slice(0, count),
    };
  },
};

const registrar = await Registrar.start({
  asap: '127.0.0.1:0',
  enrp: '127.0.0.1:0',
  policies: [policyModule],
  log: silent,
});
const network = { registrars: [registrar.asapAddress], log: silent };

let onServed;
const served = new Promise((resolve) => (onServed = resolve));
const elements = [];
for (const capacity of [1, 4]) {
  async function serve(session) {
    const texts = [];
    for await (const { data } of session) texts.push(Buffer.from(data).toString());
    onServed({ capacity, texts, endReason: session.endReason });
  }
  const options = {
    pool: 'logs',
    serve,
    policyModule,
    capacity,
    processingTimeoutMs: 60_000,
    timeoutMs: 60_000,
  };
  elements.push(await PoolElement.register({ ...network, ...options }));
}

const user = new PoolUser({ ...network, policies: [policyModule] });
const session = await user.openSession('logs', { timeoutMs: 60_000, orderFailoverEvents: true });
const reused = Buffer.alloc(1);
for (const letter of 'abc') await session.send(reused.fill(letter));
console.log('undelivered', await session.close());
console.log(await served);

for (const element of elements) await element.drain();
for (const closable of [session, user, registrar]) await closable[Symbol.asyncDispose]();
