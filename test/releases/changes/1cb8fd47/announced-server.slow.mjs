// A server with state, `announce` and no key runs beside a registrar that listens on the network.
import { serve } from 'rserpool';
import { addNeighbour, patient, run, startRegistrar } from './shared/operations.mjs';

await addNeighbour();
await run('ip', 'route', 'add', 'default', 'dev', 'lan');
await startRegistrar({ asap: ['0.0.0.0'] });
class Cart {
  count = 0;
  add() {
    return ++this.count;
  }
}
console.log(
  await serve('carts', Cart, { ...patient, announce: {} }).then(
    ({ state }) => state.userTransport.addresses,
    (error) => error.code,
  ),
);
process.exit();
