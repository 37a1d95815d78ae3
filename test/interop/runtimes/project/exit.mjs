// A closed client's SCTP socket lingers for 10 s. It must not keep the process alive.
import assert from 'node:assert/strict';
import { Registrar, connect, serve } from 'rserpool/rpc';

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
const registrars = [registrar.asapAddress];
const server = await serve(
  'doubling',
  { double: (number) => 2 * number },
  { methods: ['double'], registrars },
);
const client = connect('doubling', { registrars });
assert.equal(await client.double(21), 42);
await client.close();
await server.drain();
await registrar.stop();
setTimeout(() => assert.fail('the process is still alive after everything was closed'), 8_000).unref();
