// Small pools keep the order of 0.7.0: the first address follows the policy exactly, in every window of one round.
// That holds for 24 IPv4 and 17 IPv6 addresses, for weights, priorities, loads, 30 servers on three hosts, and the
// A records of dual-stack servers, with a new socket for each query and with an AAAA query beside each A query.
import { spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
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

const v4 = (i) => `tcp:10.0.0.${i}:80`;
const turns = () => ({ name: 'round-robin' });
// name: [servers, address, policy, record type, lookups in a round]
const pools = {
  v4: [24, v4, turns, 'A', 24],
  v6: [17, (i) => `tcp:[fd00::${i}]:80`, turns, 'AAAA', 17],
  hosts: [30, (i) => `tcp:10.0.0.${i <= 15 ? 1 : i <= 25 ? 2 : 3}:${8000 + i}`, turns, 'A', 30],
  weights: [3, v4, (i) => ({ name: 'weighted-round-robin', weight: i }), 'A', 6],
  standby: [4, v4, (i) => ({ name: 'priority', priority: i > 1 ? 5 : 1 }), 'A', 3],
  loads: [3, v4, (i) => ({ name: 'least-used', load: [0.6, 0.1, 0.5][i - 1] }), 'A', 3],
};
for (const [pool, [count, address, policy]] of Object.entries(pools)) {
  for (let i = 1; i <= count; i++) await add(pool, address(i), policy(i));
}
for (let i = 1; i <= 4; i++) {
  const advertise = { users: `sctp://10.0.0.${i},[fd00::${i}]:7000` };
  await PoolElement.register({
    pool: 'dual',
    serve() {},
    listen: 'sctp://127.0.0.1:0',
    advertise,
    registrars,
    elementId: ++elementId,
    timeoutMs: 60_000,
  });
}
pools.dual = [4, undefined, undefined, 'A', 4];
await startDns(Object.keys(pools));

async function lookup(pool, type) {
  const socket = createSocket('udp4');
  const { answers } = await ask(socket, `${pool}.pool`, type);
  if (type === 'A') await ask(socket, `${pool}.pool`, 'AAAA');
  socket.close();
  return answers.map((answer) => answer.data);
}
for (const [pool, [, , , type, round]] of Object.entries(pools)) {
  while ((await lookup(pool, type)).length === 0) await sleep(50);
  const firsts = [];
  for (let i = 0; i < 4 * round; i++) firsts.push((await lookup(pool, type))[0]);
  // Where the round begins is not promised, so print what each window of one round holds.
  const windows = new Set();
  for (let i = 0; i + round <= firsts.length; i++) {
    const counts = {};
    for (const address of firsts.slice(i, i + round).sort()) counts[address] = (counts[address] ?? 0) + 1;
    windows.add(JSON.stringify(counts));
  }
  console.log(pool, type, [...windows].sort().join(' or '));
}
process.exit();
