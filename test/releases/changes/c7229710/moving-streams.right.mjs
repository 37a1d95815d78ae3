// Streams and calls of one session fail over in a pool whose servers have `maxStreams`.
import { setTimeout as sleep } from 'node:timers/promises';
import { Registrar } from 'rserpool';
import { connect, liveStream, serve } from 'rserpool/rpc';

const log = () => {};
const until = async (condition) => {
  while (!condition()) await sleep(5);
};
const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log });
const registrars = [registrar.asapAddress];

async function scene(pool, rooms, streams) {
  console.log(pool);
  const runs = [];
  let isOpen = false; // Until then, handlers wait in the middle of their work.
  class Account {
    paid = 0;

    async pay(amount, { context, signal }) {
      runs.push(`pay at ${context}`);
      await until(() => isOpen || signal.aborted);
      signal.throwIfAborted();
      return (this.paid += amount);
    }

    async *rows(name, { context, signal }) {
      runs.push(`${name} at ${context}`);
      yield* [1, 2];
      await until(() => isOpen || signal.aborted);
      signal.throwIfAborted();
      yield* [3, 4];
    }

    async *occupy(_, call) {
      liveStream(call);
      yield 'here';
      await until(() => call.signal.aborted);
    }
  }
  const start = (name, priority, maxStreams) =>
    serve(pool, Account, {
      methods: ['pay', 'rows', 'occupy'],
      key: 'ab'.repeat(32),
      context: name,
      labels: { name },
      policy: { name: 'priority', priority },
      maxStreams,
      registrars,
      log,
    });

  // A is the first choice. Each other server has one foreign stream, and room for so many more.
  const first = await start('A', 100, 100);
  const others = [];
  const clients = [];
  for (const [index, room] of rooms.entries()) {
    const name = 'BCD'[index];
    others.push(await start(name, 50 - index, room + 1));
    const neighbour = connect(pool, { registrars, requireLabels: { name }, log });
    clients.push(neighbour);
    await neighbour.session().occupy()[Symbol.asyncIterator]().next();
  }

  const client = connect(pool, { registrars, log });
  const session = client.session();
  const readers = streams.map((name) => {
    const reader = { name, items: [] };
    reader.done = (async () => {
      try {
        for await (const item of session.rows(name)) reader.items.push(item);
        reader.end = 'complete';
      } catch (error) {
        reader.end = error.code;
      }
    })();
    return reader;
  });
  await until(() => readers.every(({ items }) => items.length === 2));
  const payment = Promise.resolve(session.pay(5));
  await until(() => runs.includes('pay at A'));

  runs.length = 0;
  await first.abort();
  const isPlaced = ({ name, end }) => end || runs.some((run) => run.startsWith(name));
  await until(() => readers.every(isPlaced) && runs.some((run) => run.startsWith('pay')));
  isOpen = true;

  console.log('  paid', await payment, 'and then', await session.pay(1));
  for (const reader of readers) {
    await reader.done;
    console.log(`  ${reader.name}: ${reader.items.join(' ')}, ${reader.end}`);
  }
  console.log('  runs of pay after the crash:', runs.filter((run) => run.startsWith('pay')).length);
  if (readers.every(({ end }) => end === 'complete')) console.log('  runs:', runs.sort().join(', '));

  await Promise.all([client, ...clients].map((each) => each.close()));
  await Promise.all(others.map((server) => server.abort()));
}

await scene('the next server has exactly enough room', [2, 0, 5], ['first', 'second']);
await scene('all servers are full', [0, 0, 0], ['first', 'second']);
await scene('the only server has room for one of two', [1], ['first', 'second']);
await scene('only the next server has room, for one of two', [1, 0, 0], ['first', 'second']);
await scene('each server has room for one of two', [1, 1, 1], ['first', 'second']);
await registrar.stop();
