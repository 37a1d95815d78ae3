// Crashes three of a host's four servers in turn: a session follows the priorities, and a new session finds the survivor.
import { PoolElement, PoolUser, Registrar } from 'rserpool';

const log = () => {};
const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log });
const common = { registrars: [registrar.asapAddress], log };

const servers = [];
for (const priority of [4, 3, 2, 1]) {
  async function serve(session) {
    for await (const message of session) await session.send(`${message.text()} at priority ${priority}`);
  }
  servers.push(
    await PoolElement.register({ ...common, pool: 'echo', policy: { name: 'priority', priority }, serve }),
  );
}

const user = new PoolUser(common);
const session = await user.openSession('echo');
console.log((await session.request('hello')).text());
while (servers.length > 1) {
  await servers.shift().abort();
  console.log((await session.request('hello')).text());
}
await session.close();
const fresh = await user.openSession('echo');
console.log('new session:', (await fresh.request('hello')).text());

await user.close();
await servers[0].abort();
await registrar.stop();
