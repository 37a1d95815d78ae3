// A process of new-root.slow.test.ts: peer.mjs LIBRARY ROLE CREDENTIAL [REGISTRAR]. A client works until its input ends.
import { setTimeout as sleep } from 'node:timers/promises';

const [library, role, credential, registrar] = process.argv.slice(2);
const { Registrar, connect, serve } = await import(library);
const log = (level, event, fields) => level === 'debug' || console.log(`${event}: ${fields?.text ?? ''}`);
const options = { credential, log, registrars: [registrar], timeoutMs: 60_000 };

// Deno cannot repeat handshakes. It connects again, which only calls that may run twice survive.
const once = 'Deno' in globalThis ? [] : ['next', 'tickets'];
const handlers = {
  next: (count) => count + 1,
  async *tickets(_input, { received }) {
    for (let number = received; ; number++) yield await sleep(10, String(number).padEnd(20_000));
  },
};

if (role === 'registrar') {
  const { asapAddress } = await Registrar.start({
    credential,
    log,
    asap: '127.0.0.1:0',
    enrp: '127.0.0.1:0',
  });
  console.log(`running ${asapAddress}`);
} else if (role === 'server') {
  await serve('shop', handlers, { ...options, methods: ['next', 'tickets'], once });
  console.log('running');
} else {
  const shop = connect('shop', options);
  let isOver = false;
  process.stdin.on('end', () => (isOver = true)).resume();
  const count = async () => {
    for (let due = 1; !isOver; await sleep(2))
      if ((await shop.next(due)) !== ++due) throw new Error('miscounted');
  };
  const read = async () => {
    let tickets = 0;
    for await (const ticket of shop.tickets()) {
      if (Number(ticket) !== tickets) throw new Error('miscounted');
      if (tickets++ === 0) console.log('running');
      if (isOver) return;
    }
  };
  const work = Promise.all([read, count, count, count, count].map((task) => task()));
  console.log(`result: ${await work.then(() => 'whole', String)}`);
}
