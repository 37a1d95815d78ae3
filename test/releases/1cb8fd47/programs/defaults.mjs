// What a program gets if it sets nothing: policies, the life of a registration, and limits of time. The release's own tests set all of these.
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, PoolElement, PoolUser, Registrar, serve, silent } from 'rserpool';

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
const options = { registrars: [registrar.asapAddress], log: silent };

class Counter {
  count = 0;
  next() {
    return ++this.count;
  }
}

const servers = {
  class: await serve('class', Counter, options),
  object: await serve('object', { hello: () => 'hello' }, options),
  element: await PoolElement.register({ ...options, pool: 'element', serve: () => undefined }),
};
const user = new PoolUser(options);
for (const pool of Object.keys(servers)) {
  const [{ policy, registrationLifeMs, userTransport }] = await user.resolve(pool);
  console.log(pool, policy.name, registrationLifeMs, userTransport.protocol, userTransport.addresses);
}
console.log('listeners for SIGTERM:', process.listenerCount('SIGTERM') > 0);

const mute = createSocket('udp4').bind(0, '127.0.0.1');
await once(mute, 'listening');
const unanswered = { registrars: [`127.0.0.1:${mute.address().port}`], log: silent };
const lonely = new PoolUser(unanswered);
const nobody = connect('nobody', options);
const limitOf = ({ code, message }) => `${code} ${/after \d+ ms/.exec(message)?.[0] ?? 'at once'}`;
const [call, unknownPool, resolution, server] = await Promise.all(
  [
    nobody.hello(),
    user.openSession('nobody'),
    lonely.resolve('class'),
    serve('class', Counter, unanswered),
  ].map((attempt) => attempt.catch(limitOf)),
);
console.log({ call, unknownPool, resolution, server });

mute.close();
await Promise.all([nobody.close(), lonely.close(), user.close()]);
await Promise.all(Object.values(servers).map((one) => one.drain()));
await registrar.stop();
