// A session that survives its server. Run it with `node examples/01-first-pool/main.ts`.
import { randomBytes } from 'node:crypto';
import { Registrar } from 'rserpool';
import { connect, serve } from 'rserpool/rpc';

class Order {
  apples = 0; // The fields are the session's state.

  add({ apples }: { apples: number }) {
    return (this.apples += apples);
  }
}

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
const registrars = [registrar.asapAddress];
const key = randomBytes(32).toString('hex'); // All servers of a pool encrypt its sessions with the same key.
const startServer = () => serve('orders', Order, { methods: ['add'], key, registrars });
const first = await startServer();

const orders = connect<typeof Order>('orders', { registrars });
const order = orders.session();
await order.add({ apples: 2 });

const second = await startServer();
await first.abort(); // Simulates a crash of the session's server.
console.log(`${await order.add({ apples: 3 })} apples`);

await orders.close();
await second.drain();
await registrar.stop();
