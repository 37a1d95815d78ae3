import { setTimeout as sleep } from 'node:timers/promises';
import { PoolUser } from 'rserpool';
import { register, user } from './shared/pool.mjs';

const within8s = (promise) => Promise.race([promise.catch(({ code }) => code), sleep(8_000, 'waits')]);
const registrars = ['127.0.0.1:4000'];
const attempts = [
  user.openSession('nobody'),
  new PoolUser({ registrars }).openSession('p'),
  register({ registrars }),
];
console.log(await Promise.all(attempts.map(within8s)));
process.exit();
