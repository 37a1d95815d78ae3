// A priority pool whose primary is slow to connect. It must still get the session, and the standby must see nothing.
import { setTimeout as sleep } from 'node:timers/promises';
import { PoolUser } from 'rserpool';
import { common, silence, startRegistrar, startServer, whoAnswers } from './shared/pool.mjs';

const registrar = await startRegistrar();
await startServer('primary', registrar, {
  listen: '127.0.0.1:7001',
  policy: { name: 'priority', priority: 2 },
});
const standby = await startServer('standby', registrar, { policy: { name: 'priority', priority: 1 } });
let standbySessions = 0;
standby.on('session', () => standbySessions++);
const user = new PoolUser({ ...common, registrars: [registrar.asapAddress] });

const restore = silence(7001);
const answer = whoAnswers(user, { timeoutMs: 60_000, connectTimeoutMs: 60_000 });
await sleep(1_500);
restore();
console.log('slow:', await answer, standbySessions);

await standby.deregister();
silence(7001);
console.log('silent, and alone:', await whoAnswers(user, { timeoutMs: 3_000 }));
process.exit();
