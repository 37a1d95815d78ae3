// Kills a session's server five times, on the transport of RSERPOOL_TRANSPORT. The arguments are the command of this runtime.
// Silence counts for nothing here, so a call succeeds only if its client is told of the death.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { Registrar, connect, serve } from 'rserpool/rpc';

class Counter {
  count = 0;
  add() {
    return { count: ++this.count, pid: process.pid };
  }
}

const timing = { heartbeatTimeoutMs: 600_000 };
const [command, ...words] = process.argv.slice(2);
if (command === 'serve') {
  await serve('counters', Counter, { methods: ['add'], key: 'ab'.repeat(32), registrars: words, timing });
  process.stdin.on('end', () => process.exit()).resume();
  console.log('serving');
} else {
  const { asapAddress } = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', timing });
  const servers = Array.from({ length: 6 }, () =>
    spawn(command, [...words, 'failover.mjs', 'serve', asapAddress]),
  );
  await Promise.all(servers.map(({ stdout }) => once(stdout, 'data')));
  const counter = connect('counters', {
    registrars: [asapAddress],
    timing,
    silenceTimeoutMs: 600_000,
  }).session();
  const timesMs = [];
  let answer = await counter.add();
  while (timesMs.length < 5) {
    await sleep(1_000);
    const server = servers.find(({ pid }) => pid === answer.pid);
    server.kill('SIGKILL');
    await once(server, 'exit');
    const startMs = performance.now();
    answer = await counter.add();
    timesMs.push(Math.round(performance.now() - startMs));
  }
  assert.equal(answer.count, 6);
  console.log(`${process.env.RSERPOOL_TRANSPORT}: failovers took ${timesMs.join(', ')} ms`);
  process.exit(0);
}
