// A registrar loses two servers, and one of them then deregisters. The other one must remain a
// last resort, and so must a successor that has the identifier of the deregistered one.
import { once } from 'node:events';
import { connect as dial, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { Registrar } from 'rserpool';
import { connect, serve } from 'rserpool/rpc';

const common = { transport: 'tcp', log() {} };
const until = async (condition) => {
  while (!(await condition())) await sleep(10);
};
const registrar = await Registrar.start({
  asap: '127.0.0.1:0',
  enrp: '127.0.0.1:0',
  timers: { lostElementGraceMs: 100, refusedElementGraceMs: 100 },
  ...common,
});
const listed = () => registrar.servers.length;

// The registrar cannot call the servers back: their advertised port hangs up.
const deadEnd = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
await once(deadEnd, 'listening');

// Each server reaches the registrar through a link of its own, which can be cut.
const links = [];
async function start(name, elementId) {
  const sockets = new Set();
  let isCut = false;
  const link = createServer((near) => {
    if (isCut) return near.destroy();
    const far = dial(Number(registrar.asapAddress.split(':').at(-1)), '127.0.0.1');
    for (const [from, to] of [
      [near, far],
      [far, near],
    ]) {
      sockets.add(from);
      from
        .on('error', () => {})
        .on('close', () => to.destroy())
        .pipe(to);
    }
  }).listen(0, '127.0.0.1');
  links.push(link);
  await once(link, 'listening');
  const server = await serve(
    'pool',
    { who: () => name },
    {
      methods: ['who'],
      elementId,
      registrars: [`tcp://127.0.0.1:${link.address().port}`],
      advertise: { registrars: `127.0.0.1:${deadEnd.address().port}` },
      ...common,
    },
  );
  const cut = () => {
    isCut = true;
    for (const socket of sockets) socket.destroy();
  };
  return { server, cut, heal: () => (isCut = false) };
}

const client = connect('pool', {
  registrars: [registrar.asapAddress],
  staleCacheMs: 0,
  timeoutMs: 3000,
  ...common,
});
async function show(label) {
  const answers = new Set();
  for (let count = 0; count < 10; count++) answers.add(await client.who());
  console.log(`${label}: ${listed()} listed, answers from ${[...answers].sort().join(' and ')}`);
}
const meet = (name) => until(async () => (await client.who()) === name);

const stays = await start('stays', 1);
const leaves = await start('leaves', 2);
await meet('stays');
await meet('leaves');
stays.cut();
leaves.cut();
await until(() => listed() === 0);
console.log('both are lost, and one answers:', ['stays', 'leaves'].includes(await client.who()));

leaves.heal();
await leaves.server.deregister();
await show('one has deregistered');

const successor = await start('successor', 2);
await meet('successor');
await show('its identifier has registered again');

stays.heal();
await stays.server.deregister();
successor.cut();
await until(() => listed() === 0);
await show('the successor is lost');

successor.heal();
await until(() => listed() === 1);
await show('the successor is back');

await client.close();
await successor.server.deregister();
await registrar.stop();
for (const server of [deadEnd, ...links]) server.close();
