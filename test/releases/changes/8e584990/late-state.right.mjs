// A drain drops a reply, so its request comes again. The state that includes this request
// must not reach the next server, not even from the save after the loop.
import { once } from 'node:events';
import { PoolElement, PoolUser, Registrar, silent } from 'rserpool';

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
const options = { registrars: [registrar.asapAddress], log: silent };
const start = (serve) => PoolElement.register({ ...options, pool: 'work', listen: '127.0.0.1:0', serve });
const user = new PoolUser(options);
let reportBusy;
const busy = new Promise((resolve) => (reportBusy = resolve));

const serve = (name) => async (served) => {
  let total = 0;
  served.on('state', (state) => (total = state[0]));
  for await (const message of served) {
    if (name === 'first' && message.text() === '10') {
      reportBusy();
      await once(served, 'drain');
      void served.close();
    }
    total += Number(message.text());
    served.saveState(Uint8Array.of(total));
    await served.send(`${name}: ${total}`).catch(() => {});
  }
  served.saveState(Uint8Array.of(total));
};

const first = await start(serve('first'));
const session = await user.openSession('work');
const second = await start(serve('second'));
const drained = busy.then(() => first.drain(60_000));
for (const amount of ['1', '10', '100'])
  console.log((await session.request(amount, { timeoutMs: 60_000 })).text());
await drained;

await user.close();
await second.drain();
await registrar.stop();
