import { fork } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'rserpool';

// With the euro sign, each character takes two bytes of heap.
const rows = [`€${'x'.repeat(900_000)}`];

/** Starts one call after the other, until all of them run together or one has failed. */
export async function importAll({ heapMb, semiSpaceMb = 16, bufferMb = 0, ownHeapMb = 0, calls }) {
  const pool = `imports-${crypto.randomUUID()}`;
  // Each version of Node has another young generation by default.
  const execArgv = [`--max-old-space-size=${heapMb}`, `--max-semi-space-size=${semiSpaceMb}`];
  const server = fork(new URL('import-server.mjs', import.meta.url), [pool, bufferMb, ownHeapMb], {
    execArgv,
  });
  server.on('exit', (_, signal) => {
    if (!server.killed) throw new Error(`the server has crashed with ${signal}`);
  });
  const [registrar] = await once(server, 'message');
  const imports = connect(pool, {
    registrars: [registrar],
    transport: 'tcp',
    timeoutMs: 100_000,
    silenceTimeoutMs: 100_000,
    log() {},
  });

  const results = [];
  let outcome = 'running';
  while (results.length < calls && outcome === 'running') {
    results.push(imports.add(rows).catch(({ code }) => code));
    outcome = await Promise.race([once(server, 'message').then(() => 'running'), results.at(-1)]);
  }
  server.send('finish');
  const distinct = [...new Set(await Promise.all(results))];
  await imports.close();
  server.kill('SIGKILL');
  return distinct.join(', then ');
}
