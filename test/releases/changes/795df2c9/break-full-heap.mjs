// A server whose own objects fill more than half of its heap rejects large concurrent inputs. The remedy is a larger heap.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { connect, Registrar, serve } from 'rserpool';

const network = { transport: 'tcp', timing: { heartbeatTimeoutMs: 100_000 }, log() {} };
const calls = 18;

if (process.send) {
  globalThis.catalog = Array.from({ length: 150 }, () => new Array(2 ** 17).fill(0.5));
  const finished = once(process, 'message');
  async function add(rows) {
    process.send('running');
    await finished;
    return rows.length > 0 && 'served';
  }
  const timers = { keepAliveTimeoutMs: 100_000 };
  const { asapAddress } = await Registrar.start({
    ...network,
    asap: '127.0.0.1:0',
    enrp: '127.0.0.1:0',
    timers,
  });
  await serve('imports', { add }, { ...network, registrars: [asapAddress], timeoutMs: 60_000 });
  process.send(asapAddress);
} else {
  for (const heapMb of [256, 512]) console.log(`${heapMb} MB:`, await importAll(heapMb));
  process.exit();
}

async function importAll(heapMb) {
  const server = fork(import.meta.filename, {
    execArgv: [`--max-old-space-size=${heapMb}`, '--max-semi-space-size=16'],
  });
  const [registrar] = await once(server, 'message');
  const imports = connect('imports', {
    ...network,
    registrars: [registrar],
    timeoutMs: 100_000,
    silenceTimeoutMs: 100_000,
  });
  // With the euro sign, each character takes two bytes of heap.
  const rows = [`€${'x'.repeat(900_000)}`];
  const results = [];
  let outcome = 'running';
  while (results.length < calls && outcome === 'running') {
    results.push(imports.add(rows).catch(({ code }) => code));
    outcome = await Promise.race([once(server, 'message').then(() => 'running'), results.at(-1)]);
  }
  server.send('finish');
  return results.at(-1);
}
