import { once } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { register, user } from './shared/pool.mjs';

let written = '';
process.stderr.write = (text) => (written += text);
const server = await register({ serve: () => Promise.reject(new Error('broken')) });
const arrived = once(server, 'session');
user
  .openSession('p')
  .then((session) => session.send('x'))
  .catch(() => undefined);
await arrived;
await setImmediate();
console.log('on the console:', /serve threw|service failed/.exec(written)?.[0] ?? 'nothing');
process.exit();
