// Corrects 0.5.0: one silent server used up the whole timeout of `openSession`, beside a healthy standby.
import { PoolUser } from 'rserpool';
import { common, silence, startRegistrar, startServer, whoAnswers } from './shared/pool.mjs';

const registrar = await startRegistrar();
await startServer('primary', registrar, {
  listen: '127.0.0.1:7001',
  policy: { name: 'priority', priority: 2 },
});
await startServer('standby', registrar, { policy: { name: 'priority', priority: 1 } });
silence(7001);
const user = new PoolUser({ ...common, registrars: [registrar.asapAddress] });
await user.resolve('names', { timeoutMs: 60_000 });
console.log(await whoAnswers(user));
process.exit();
