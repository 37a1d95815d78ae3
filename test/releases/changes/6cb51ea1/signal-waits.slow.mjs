import { PoolElement, PoolUser, serve } from 'rserpool';

const signal = AbortSignal.timeout(8_000);
const user = new PoolUser({});
const attempts = {
  register: PoolElement.register({ pool: 'p', serve() {}, signal }),
  serve: serve('p', { hello() {} }, { signal }),
  resolve: user.resolve('p', { signal }),
  openSession: user.openSession('p', { signal }),
};
for (const [name, end] of Object.entries(attempts).map(([name, one]) => [
  name,
  one.catch(() => signal.aborted),
]))
  console.log(name, (await end) ? 'waits for the signal' : 'gives up');
process.exit();
