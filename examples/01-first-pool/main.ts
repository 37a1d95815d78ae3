// An order that survives its servers. Run it with `npx tsx examples/01-first-pool/main.ts`.
import { Registrar, connect, serve } from 'rserpool';

class Order {
  apples = 0;

  add({ apples }: { apples: number }) {
    this.apples += apples;
    return this.apples;
  }
}

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
const registrars = [registrar.asapAddress];
const anna = await serve('orders', Order, { strict: true, methods: ['add'], registrars });
const ben = await serve('orders', Order, { strict: true, methods: ['add'], registrars });

const orders = connect<typeof Order>('orders', { registrars });
const order = orders.session();
console.log(await order.add({ apples: 2 }));
await anna.abort(); // as if her process had died
const carla = await serve('orders', Order, { strict: true, methods: ['add'], registrars });
console.log(await order.add({ apples: 3 }));
await ben.abort();
console.log(await order.add({ apples: 5 }));

await orders.close();
await carla.drain();
await registrar.stop();
