// Corrects 0.4.0: a stream that a client hook had ended stayed open, and its `next()` never settled while the client was in use.
import { Registrar, connect, serve, silent } from 'rserpool';

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
const options = { registrars: [registrar.asapAddress], log: silent, timeoutMs: 60_000 };

class Feed {
  count = 0;
  get() {
    return this.count;
  }
  async *read() {
    for (;;) yield ++this.count;
  }
}
await serve('feeds', Feed, options);

let stopWaiting;
let leftover = 'pending';
function around({ method }, next) {
  if (method === 'get') return next();
  next().catch((error) => (leftover = error.code));
  return new Promise((resolve) => (stopWaiting = resolve));
}

const feed = connect('feeds', { ...options, around }).session();
for await (const item of feed.read()) {
  console.log('item', item);
  stopWaiting('fallback');
}
// These round trips give the stream time to stall.
for (let trip = 0; trip < 50; trip++) await feed.get();
console.log('count', await feed.get());
console.log('next()', leftover);
process.exit();
