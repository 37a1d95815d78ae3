// Corrects 0.6.0: a client took servers from another installation that had got a stopped registrar's address.
import { setTimeout as sleep } from 'node:timers/promises';
import { PoolElement, PoolUser, Registrar, silent } from 'rserpool';

const startRegistrar = (asap, peers) => Registrar.start({ asap, enrp: '127.0.0.1:0', peers, log: silent });
const at = (registrar) => ({ registrars: [registrar.asapAddress], log: silent });
const startServer = (registrar, pool) =>
  PoolElement.register({ ...at(registrar), pool, serve: () => undefined });

const ours = await startRegistrar('127.0.0.1:4001');
const retired = await startRegistrar('127.0.0.1:4002', [ours.enrpAddress]);
await startServer(ours, 'production');
const user = new PoolUser(at(ours));
await user.resolve('production');
await sleep(2_000);
await retired.stop();
await sleep(70_000);

await startServer(await startRegistrar('127.0.0.1:4002'), 'staging');
console.log(
  await user.resolve('staging').then(
    () => 'found',
    (error) => error.code,
  ),
);
process.exit();
