// Prints non-Latin names and emoji from the network through register, dump (table and JSON) and call.
import { spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { serve } from 'rserpool/rpc';

const command = process.argv[2];
const children = [];
process.on('exit', () => children.forEach((child) => child.kill('SIGKILL')));
process.on('SIGTERM', () => process.exit(1));
setTimeout(() => process.exit(1), 60_000).unref(); // only reached by a failure

function start(...args) {
  const child = spawn(process.execPath, [command, ...args], { stdio: ['pipe', 'pipe', 'ignore'] });
  child.output = '';
  child.stdout.setEncoding('utf8').on('data', (text) => (child.output += text));
  children.push(child);
  return child;
}
async function printed(child, pattern) {
  while (!pattern.test(child.output)) await sleep(20);
  return child.output.match(pattern);
}
async function udp() {
  const socket = createSocket('udp4').bind(0, '127.0.0.1');
  await once(socket, 'listening');
  return socket;
}
const [, asap, enrp] = await printed(
  start('registrar', '--asap', '127.0.0.1:0', '--enrp', '127.0.0.1:0'),
  /clients use (\S+); other registrars (\S+)\n/,
);

const texts = {
  latin: 'Zoë "Jose\u0301" C:\\new\u00a0x',
  japanese: '東京\u3000葛\u{e0100}',
  persian: 'می\u200cخواهم',
  hebrew: 'שלום\u200f',
  sinhala: 'ශ්\u200dරී',
  emoji: '👩\u200d💻❤\ufe0f👍🏽',
  scotland: '🏴\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}',
};
async function outputOf(...args) {
  const child = start(...args);
  await once(child, 'close');
  return child.output;
}
const pool = 'Київ🙂';
const labels = Object.entries(texts).flatMap(([name, text]) => ['--label', `${name}=${text}`]);
const server = `udp:127.0.0.1:${(await udp()).address().port}`;
const register = start('register', pool, server, ...labels, '--registrar', asap);
await serve('texts', { all: () => texts }, { methods: ['all'], registrars: [asap] });
console.log((await printed(register, /(is in pool .*)\n/))[1]);

const [table, json, result] = await Promise.all([
  outputOf('dump', enrp),
  outputOf('dump', enrp, '--json'),
  outputOf('call', 'texts', 'all', '--registrar', asap),
]);
for (const [name, text] of Object.entries({ pool, ...texts })) {
  // 0.6.0's table already escapes invisible characters, such as joiners.
  if (!/\p{Cf}/u.test(text)) console.log(`${name} in the table: ${table.includes(text)}`);
  console.log(`${name} in JSON: ${json.includes(JSON.stringify(text))}`);
}
console.log(result.trim());
process.exit(0);
