// Corrects 0.6.0: a second dispatcher with another key tried to take the address of one that was serving.
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { start, untilState } from './shared/command.mjs';

function startDispatcher(id) {
  writeFileSync(`keys${id}.txt`, `sara:${`a${id}`.repeat(32)}\n`, { mode: 0o600 });
  const pair = `--id ${id} --listen 127.0.0.1:707${id} --partner 127.0.0.1:707${3 - id} --partner-keys keys${id}.txt`;
  return start(`sara dispatcher --address 127.0.0.1 --http 127.0.0.1:806${id} --takeover-after 2 ${pair}`);
}

start('registrar');
startDispatcher(1);
await untilState(8061, ({ role }) => role === 'active');
const exit = once(startDispatcher(2), 'exit').then(([code]) => `the second exits with ${code}`);
console.log(await Promise.race([exit, sleep(25_000, 'the second waits')]));
process.exit();
