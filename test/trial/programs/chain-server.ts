// Serves sessions with commits. Like `serve`, it drains at SIGTERM, and then lets the signal end the process.
import { once } from 'node:events';
import { PoolElement } from 'rserpool';
import { report } from '../events.ts';
import { chainPool, serveChain } from '../traffic/chain-service.ts';
import { patienceMs } from '../traffic/examiner.ts';
import { printLog, workReporter } from './observed.ts';

const onWork = workReporter(chainPool);
const key = process.env['RSERPOOL_KEY']; // over TLS, the credential has the key
const element = await PoolElement.register({
  pool: chainPool,
  commits: true,
  serve: (session) => serveChain(session, onWork),
  cookies: key === undefined ? undefined : { keys: new Map([[1, Buffer.from(key, 'hex')]]), sealingKeyId: 1 },
  log: printLog,
  timeoutMs: patienceMs, // all registrars may be down
});
const terminated = once(process, 'SIGTERM');
report({ event: 'joined', pool: chainPool, elementId: element.id });
await terminated;
await element.drain();
process.kill(process.pid, 'SIGTERM');
