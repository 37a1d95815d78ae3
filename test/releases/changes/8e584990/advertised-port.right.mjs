// Unusual values of advertise that work on 0.6.0.
import { createSocket } from 'node:dgram';
import { PoolElement, PoolUser, Registrar } from 'rserpool';

const log = () => {};
const start = (options) => Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log, ...options });
async function freePort() {
  const socket = createSocket('udp4');
  await new Promise((done) => socket.bind(0, '127.0.0.1', done));
  const { port } = socket.address();
  await new Promise((done) => socket.close(done));
  return port;
}
async function serve(session) {
  for await (const message of session) await session.send(message.text());
}
const registrar = await start({ advertise: { asap: '127.0.0.1', enrp: '127.0.0.1' } });
const registrars = [registrar.asapAddress];
const user = new PoolUser({ registrars, log });
for (const [index, value] of [
  {},
  { users: 'localhost:PORT' },
  { users: 'sctp://127.0.0.1:PORT?udp=PORT' },
  { users: '127.0.0.1,127.0.0.1:PORT' },
  { registrars: '127.0.0.1' },
  { users: '127.0.0.1:PORT', registrars: '127.0.0.1:PORT' },
].entries()) {
  const port = await freePort();
  const pool = 'pool' + index;
  const advertise = JSON.parse(JSON.stringify(value).replaceAll('PORT', port));
  const server = await PoolElement.register({
    pool,
    serve,
    registrars,
    log,
    listen: '127.0.0.1:' + port,
    advertise,
  });
  const session = await user.openSession(pool);
  console.log(
    JSON.stringify(value),
    server.address.endsWith(':' + port),
    (await session.request('hello')).text(),
  );
  await session.close();
  await server.deregister();
}
await user.close();
await registrar.stop();
