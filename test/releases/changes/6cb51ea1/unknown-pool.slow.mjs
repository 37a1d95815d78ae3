import { PoolElement, PoolUser } from 'rserpool';
import { outcome, patient } from './shared/pool.mjs';

const user = new PoolUser({});
const openings = [{ deadlineMs: 60_000 }, { signal: new AbortController().signal }].map((options) =>
  outcome(user.openSession('late', options).then(() => 'opened')),
);
await outcome(user.resolve('late'));
await PoolElement.register({ ...patient, pool: 'late', serve() {} });
console.log(await Promise.all(openings));
process.exit();
