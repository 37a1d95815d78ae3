import { once } from 'node:events';
import { register, user } from './shared/pool.mjs';

const server = await register({ serve: () => new Promise(() => undefined) });
const [[served]] = await Promise.all([
  once(server, 'session'),
  user.openSession('p').then((session) => session.send('x')),
]);
const startMs = performance.now();
void server.drain(10_000);
await once(served, 'end');
console.log(`a session gets ${Math.round((performance.now() - startMs) / 2_000) * 2} of 10 s`);
process.exit();
