// Loads in the units of the wire, one object of settings for everything, a client that starts before its server.
import { PoolElement, PoolUser, Registrar } from 'rserpool';

const registrar = await Registrar.start({
  asap: '127.0.0.1:0',
  enrp: '127.0.0.1:0',
  maxBadElementReports: 5,
});
const settings = { registrars: [registrar.asapAddress], pool: 'Workers' };
const worker = (name, load) =>
  PoolElement.register({
    ...settings,
    policy: { name: 'least-used', load },
    async serve(session) {
      for await (const message of session) await session.send(`${name} does ${message.text()}`);
    },
  });

async function ask(text) {
  const user = new PoolUser(settings);
  const session = await user.openSession(settings.pool, { deadlineMs: 20_000 });
  await session.send(text);
  for await (const reply of session) {
    console.log(reply.text());
    break;
  }
  await session.close();
  await user.close();
}

const early = ask('the first job');
await new Promise((resolve) => setTimeout(resolve, 500));
const busy = await worker('busy', 0xc000_0000);
await early;
const idle = await worker('idle', 0x1000_0000);
await ask('the second job');
await Promise.all([busy.deregister(), idle.deregister()]);
await registrar.stop();
