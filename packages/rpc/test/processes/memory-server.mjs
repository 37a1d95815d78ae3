// Serves carts, or with `feed` events, by `serve` or with `http` by `handler`: options as JSON in the first argument. Prints a line of JSON
// when it serves.
import { randomBytes, randomUUID } from 'node:crypto';
import { EventEmitter, on, once } from 'node:events';
import { createServer } from 'node:http';
import { setImmediate } from 'node:timers/promises';
import { liveStream, serve, silent } from 'rserpool/rpc';
import { handler, nodeListener } from 'rserpool/rpc/handler';

const list = (length, make) => Array.from({ length }, (_, index) => make(index));
const shapes = {
  text: () => randomBytes(250_000).toString('hex'),
  rows: () => list(5_000, (index) => ({ sku: `sku-${index}`, count: 1, cents: 100 + index })),
  'empty objects': () => list(20_000, () => ({})),
  dictionary: () => Object.fromEntries(list(5_000, (index) => [randomUUID().slice(0, 13), { index }])),
};

const bus = new EventEmitter().setMaxListeners(0);
const events = {
  large: () => randomBytes(100_000).toString('hex'),
  text: () => randomBytes(5_000).toString('hex'),
  bytes: () => randomBytes(10_000),
};
let kind = 'text';
setInterval(() => {
  for (let count = 0; count < (kind === 'large' ? 1 : 20) && bus.listenerCount('event') > 0; count++)
    bus.emit('event', events[kind]());
}, 10);

class Cart {
  data = undefined;
  calls = 0;

  fill(shape) {
    this.data = shapes[shape]();
  }
  touch() {
    return this.data === undefined ? 0 : ++this.calls;
  }
  async *watch(_, call) {
    yield typeof this.data;
    await once(call.signal, 'abort');
  }
  async load(_, call) {
    for (let page = 0; page < 28; page++) await call.step(`page ${page}`, shapes.text);
  }
  async *events({ of = 'text', awaits = false }, call) {
    liveStream(call);
    kind = of;
    for await (const [event] of on(bus, 'event', { signal: call.signal })) {
      if (awaits) await setImmediate();
      yield event;
    }
  }
  listeners() {
    return bus.listenerCount('event');
  }
}

const { http, feed, ...network } = JSON.parse(process.argv[2]);
const served = feed ? new Cart() : Cart;
const options = {
  methods: ['fill', 'touch', 'watch', 'load', 'events', 'listeners'],
  key: 'ab'.repeat(32),
  log: silent,
  ...(!feed && { maxStateBytes: 1_000_000 }),
};
if (http) {
  const server = createServer(nodeListener(handler(served, { pool: 'carts', ...options })));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  console.log(JSON.stringify({ port: server.address().port }));
} else {
  await serve('carts', served, { ...options, ...network });
  console.log('{}');
}
