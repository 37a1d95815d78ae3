// Corrects 0.5.0: a client believed a registrar without servers, although it knew one that listed a server.
import { PoolUser } from 'rserpool';
import { common, startRegistrar, startServer, whoAnswers } from './shared/pool.mjs';

const cutOff = await startRegistrar();
const user = new PoolUser({ ...common, registrars: [cutOff.asapAddress, '127.0.0.1:4000'] });
console.log('before the server starts:', await whoAnswers(user, { timeoutMs: 60_000 }));
await startServer('the server', await startRegistrar({ asap: '127.0.0.1:4000' }));
console.log('afterwards:', await whoAnswers(user, { waitForPool: true, timeoutMs: 10_000 }));
process.exit();
