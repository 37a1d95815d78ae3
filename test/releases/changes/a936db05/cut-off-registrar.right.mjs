// A client that relies on `unknown-pool` for a pool without a serving server, while it still has a session with one that has left.
import { PoolUser } from 'rserpool';
import { common, startRegistrar, startServer, whoAnswers, within } from './shared/pool.mjs';

const first = await startRegistrar();
const second = await startRegistrar({ peers: [first.enrpAddress] });
const user = new PoolUser({ ...common, registrars: [first.asapAddress, second.asapAddress] });
const resolved = () =>
  user.resolve('names', { timeoutMs: 60_000 }).then(
    ({ length }) => length,
    ({ code }) => code,
  );
const report = async (what) =>
  console.log(what, await whoAnswers(user, { timeoutMs: 60_000 }), await resolved());

await report('no pool:');
const leaving = {
  drains: (server) => server.drain(600_000),
  deregisters: (server) => server.deregister(),
  crashes: (server) => server.abort(),
};
for (const [how, leave] of Object.entries(leaving)) {
  const server = await startServer(how, first);
  await within(60_000, async () => (await resolved()) === 1);
  await report('a server:');
  const session = await user.openSession('names', { timeoutMs: 60_000 });
  void leave(server);
  await within(60_000, async () => (await resolved()) !== 1);
  await report(`it ${how}:`);
  session.abort();
  await server.deregister();
}
process.exit();
