// A job that was sent with request() comes again after a drain, although the client has its checkpoints.
// The next server waits for that request, and skips the steps that the state covers.
import { once } from 'node:events';
import { PoolElement, PoolUser, Registrar, silent } from 'rserpool';

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
const options = { registrars: [registrar.asapAddress], log: silent };
const start = (serve) => PoolElement.register({ ...options, pool: 'work', listen: '127.0.0.1:0', serve });
const user = new PoolUser(options);
let reportBusy;
const busy = new Promise((resolve) => (reportBusy = resolve));

const serve = (name) => async (served) => {
  let done = 0;
  served.on('state', (state) => (done = state[0]));
  for await (const message of served) {
    while (done < 5) {
      console.log(`${name}: step ${++done}`);
      served.saveState(Uint8Array.of(done));
      if (name === 'first' && done === 3) {
        reportBusy();
        await once(served, 'drain');
        return served.close();
      }
    }
    await served.send(`${message.text()} finished`);
  }
};

const first = await start(serve('first'));
const session = await user.openSession('work', { resend: true });
const second = await start(serve('second'));
const reply = session.request('job', { timeoutMs: 60_000 });
await busy;
await first.drain(60_000);
console.log((await reply).text());

await user.close();
await second.drain();
await registrar.stop();
