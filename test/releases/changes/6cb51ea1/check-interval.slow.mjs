import { on } from 'node:events';
import { createServer } from 'node:net';
import { service } from './shared/command.mjs';
import './shared/pool.mjs';

const server = createServer((socket) => socket.destroy()).listen(8080, '127.0.0.1');
await service('register', 'Web', 'tcp:8080');
const timesMs = [];
for await (const _ of on(server, 'connection')) if (timesMs.push(performance.now()) === 6) break;
const gapsMs = timesMs
  .slice(1)
  .map((timeMs, index) => timeMs - timesMs[index])
  .sort((a, b) => a - b);
console.log(`a check every ${Math.round(gapsMs[2] / 500) * 500} ms`);
process.exit();
