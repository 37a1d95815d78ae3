// Clients of a pool that is too large for a UDP answer still find all of its 130 servers: by repeating the query over
// TCP, by polling from one socket, or by polling with a new socket for each query. A pool of 40 gives a polling client
// the same truncated part each time, whatever others ask.
import { spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import packet from 'dns-packet';
import { PoolElement, Registrar } from 'rserpool';

const registrar = await Registrar.start({
  asap: 'tcp://127.0.0.1:0',
  enrp: 'tcp://127.0.0.1:0',
  checkAddresses: false,
});
const registrars = [registrar.asapAddress];
let elementId = 0;
const add = (pool, service, policy) =>
  PoolElement.register({ pool, service, policy, registrars, elementId: ++elementId, timeoutMs: 60_000 });
function startDns(pools) {
  const dns = spawn(
    process.execPath,
    [
      process.argv[2],
      'dns',
      ...pools,
      '--registrar',
      registrars[0],
      '--listen',
      '8600',
      '--json',
      '--log-level',
      'silent',
    ],
    { stdio: ['ignore', 'pipe', 'inherit'] },
  );
  process.on('exit', () => dns.kill('SIGKILL'));
  return once(dns.stdout, 'data');
}
async function ask(socket, name, type, udpPayloadSize = 1232) {
  socket.send(
    packet.encode({
      type: 'query',
      id: 1,
      questions: [{ name, type }],
      additionals: [{ type: 'OPT', name: '.', udpPayloadSize }],
    }),
    8600,
    '127.0.0.1',
  );
  return packet.decode((await once(socket, 'message'))[0]);
}
async function askOverTcp(name) {
  const socket = connect(8600, '127.0.0.1');
  socket.write(packet.streamEncode({ type: 'query', id: 1, questions: [{ name, type: 'SRV' }] }));
  let bytes = Buffer.alloc(0);
  for await (const chunk of socket) {
    bytes = Buffer.concat([bytes, chunk]);
    if (bytes.length >= 2 && bytes.length >= 2 + bytes.readUInt16BE(0)) return packet.streamDecode(bytes);
  }
}
const records = (answer) =>
  answer.answers.map(({ data }) => `${data.priority} ${data.weight} ${data.port} ${data.target}`).sort();

const sizes = { large: 130, medium: 40 };
for (const [pool, size] of Object.entries(sizes)) {
  for (let i = 0; i < size; i += 10) {
    await Promise.all(
      Array.from({ length: 10 }, (_, j) =>
        add(pool, `tcp:10.0.0.${i + j + 1}:8080`, { name: 'round-robin' }),
      ),
    );
  }
}
await startDns(Object.keys(sizes));
const name = (pool) => `_http._tcp.${pool}.pool`;
for (const [pool, size] of Object.entries(sizes)) {
  while ((await askOverTcp(name(pool))).answers.length < size) await sleep(50);
}

const whole = await askOverTcp(name('large'));
console.log(
  'TCP:',
  records(whole).length,
  'servers, truncated',
  whole.flag_tc,
  '|',
  records(whole)[0],
  '|',
  records(whole).at(-1),
);

const own = createSocket('udp4');
async function askFromNewSocket(pool) {
  const socket = createSocket('udp4');
  const answer = await ask(socket, name(pool), 'SRV');
  socket.close();
  return answer;
}
for (const [client, poll] of [
  ['one socket', () => ask(own, name('large'), 'SRV')],
  ['new sockets', () => askFromNewSocket('large')],
]) {
  const seen = new Set();
  let truncated = true;
  let distinct = true;
  for (let i = 0; i < sizes.large; i++) {
    const answer = await poll();
    truncated &&= answer.flag_tc;
    distinct &&= new Set(records(answer)).size === answer.answers.length;
    for (const record of records(answer)) seen.add(record);
  }
  console.log(
    `${client}:`,
    seen.size,
    'servers, as over TCP',
    [...seen].sort().join() === records(whole).join(),
    'truncated',
    truncated,
    'no duplicates',
    distinct,
  );
}

const parts = new Set();
for (let i = 0; i < 20; i++) {
  parts.add(records(await ask(own, name('medium'), 'SRV')).join());
  await askFromNewSocket('medium');
  await ask(own, 'medium.pool', 'A');
}
console.log('different parts of the pool of 40:', parts.size);
process.exit();
