// A payment that survives its server. Run it with `npx tsx examples/01-first-pool/main.ts`.
import { Registrar, connect, serve, type Call } from 'rserpool';

class Order {
  apples = 0;

  add({ apples }: { apples: number }) {
    return (this.apples += apples);
  }

  async pay(_: undefined, call: Call) {
    const cents = await call.step('charge', ({ key }) => charge(40 * this.apples, key));
    this.apples = 0;
    return `paid ${cents} cents`;
  }
}

// Like a real bank, this one charges once for each idempotency key.
const charges = new Map<string, number>();
async function charge(cents: number, key: string) {
  if (!charges.has(key)) {
    charges.set(key, cents);
    await server.abort(); // the server dies before it hears the answer
    server = await start();
  }
  return cents;
}

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
const registrars = [registrar.asapAddress];
const start = () =>
  serve('orders', Order, { strict: true, unwind: true, methods: ['add', 'pay'], registrars });
let server = await start();

const orders = connect<typeof Order>('orders', { registrars });
const order = orders.session();
await order.add({ apples: 5 });
console.log(`${await order.pay()} in ${charges.size} charge`);

await orders.close();
await server.drain();
await registrar.stop();
