// node import-server.mjs POOL BUFFER_MB OWN_HEAP_MB: its calls keep their inputs until the parent sends a message.
import { once } from 'node:events';
import { Registrar, serve } from 'rserpool';

const [pool, bufferMb, ownHeapMb] = process.argv.slice(2);
globalThis.ownData = [
  Buffer.alloc(bufferMb * 2 ** 20),
  Array.from({ length: ownHeapMb }, () => new Array(2 ** 17).fill(0.5)),
];

const finished = once(process, 'message');
async function add(rows) {
  process.send('running');
  await finished;
  return rows.length > 0 && 'served';
}

const network = { transport: 'tcp', timing: { heartbeatTimeoutMs: 100_000 }, log() {} };
const timers = { keepAliveTimeoutMs: 100_000 };
const registrar = await Registrar.start({ ...network, asap: '127.0.0.1:0', enrp: '127.0.0.1:0', timers });
await serve(
  pool,
  { add },
  { ...network, registrars: [registrar.asapAddress], strict: true, methods: ['add'], timeoutMs: 60_000 },
);
process.send(registrar.asapAddress);
