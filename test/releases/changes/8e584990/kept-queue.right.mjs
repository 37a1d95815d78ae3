// A client without resend repeats the undelivered messages itself, with a one-time listener that it
// attaches after sending. The closing server must not also keep them: each is processed once.
import { once } from 'node:events';
import { PoolElement, PoolUser, Registrar, silent } from 'rserpool';

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
const options = { registrars: [registrar.asapAddress], log: silent };
const start = (serve) =>
  PoolElement.register({ ...options, pool: 'work', listen: '127.0.0.1:0', processingTimeoutMs: 500, serve });
const user = new PoolUser(options);
let reportBusy;
const busy = new Promise((resolve) => (reportBusy = resolve));

const processed = [];
let reportMoved;
const moved = new Promise((resolve) => (reportMoved = resolve));
const serve = (name) => async (served) => {
  for await (const message of served) {
    if (message.text() === 'end') await served.send('ok');
    else processed.push(`${name}: ${message.text()}`);
    if (name === 'first' && message.text() === 'a') {
      reportBusy();
      await once(served, 'drain');
      void served.close();
      await moved; // outlasts processingTimeoutMs, and then reads on
    }
  }
};

let firstLoop;
const first = await start((served) => (firstLoop = serve('first')(served)));
const session = await user.openSession('work');
const second = await start(serve('second'));
for (const text of ['a', 'b', 'c', 'd']) await session.send(text);
await busy;
const disconnected = once(session, 'disconnect');
const drained = first.drain(60_000);
const [{ undelivered }] = await disconnected;
reportMoved();
for (const message of undelivered) await session.send(message.data);
await session.request('end', { timeoutMs: 60_000 });
await Promise.all([drained, firstLoop]);
console.log(processed.join('\n'));

await user.close();
await second.drain();
await registrar.stop();
