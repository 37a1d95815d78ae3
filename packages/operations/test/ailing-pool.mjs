// A client, or a server that gets the ailment of its argument at SIGUSR2.
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, serve, silent } from 'rserpool';

const role = process.argv[2];
const ailments = {
  throws: () => Promise.reject(new Error('no database')),
  slow: () => sleep(300),
  hangs: () => new Promise(() => undefined),
};
let work = () => sleep(30);
process.on('SIGUSR2', () => (work = ailments[role] ?? work));

if (role === 'client') {
  const orders = connect('orders', { log: silent });
  setInterval(() => orders.get().catch(() => undefined), 20);
} else {
  const options = { labels: { host: role }, probes: ':9090', log: silent };
  await serve('orders', { get: () => work() }, options);
}
