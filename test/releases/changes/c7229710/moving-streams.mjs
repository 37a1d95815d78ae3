// Corrects 0.7.0: in a deploy, a stream ended with 'overloaded' at a server at `maxStreams`, although another one had room.
import { once } from 'node:events';
import { Registrar, silent } from 'rserpool';
import { connect, liveStream, serve } from 'rserpool/rpc';

/** Nobody is given up for its silence, however busy the machine is. */
const common = { transport: 'tcp', timing: { heartbeatTimeoutMs: 90_000 }, log: silent };
const timers = { keepAliveTimeoutMs: 90_000 };
const registrar = await Registrar.start({ ...common, asap: '127.0.0.1:0', enrp: '127.0.0.1:0', timers });
const network = { ...common, registrars: [registrar.asapAddress] };

function start(name, priority, maxStreams) {
  const feed = {
    async *events(_, call) {
      liveStream(call);
      yield name;
      await once(call.signal, 'abort');
    },
  };
  const policy = { name: 'priority', priority };
  return serve('feed', feed, { ...network, methods: ['events'], policy, maxStreams, timeoutMs: 60_000 });
}

const old = await start('old', 3, 1);
await start('full', 2, 0);
await start('empty', 1, 1);
try {
  for await (const server of connect('feed', { ...network, silenceTimeoutMs: 90_000 }).events()) {
    console.log(server);
    if (server !== 'old') break;
    void old.drain(1_000);
  }
} catch (error) {
  console.log(error.code);
}
process.exit();
