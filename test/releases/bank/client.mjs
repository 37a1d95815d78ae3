// node client.mjs PORT: a web front end. It repeats nothing itself.
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { connect } from 'rserpool/rpc';

const [shop, carts] = ['shop', 'carts'].map((pool) => connect(pool, { timeoutMs: 60_000 }));

async function buy({ by, method, order, count, token }) {
  const cart = by === 'token' || by === 'session' ? carts.session({ from: token }) : undefined;
  const orders = await cart?.begin();
  const answer = (cart ?? shop)[method]({ order, count }, by === 'key' ? { key: order } : {});
  const receipts = [];
  for await (const receipt of method === 'pay' ? await answer : answer) receipts.push(receipt);
  return by === 'token' ? { receipts, orders, token: await cart.save() } : { receipts };
}

createServer(async (request, response) => {
  const outcome = await buy(await json(request)).catch(({ code, message }) => ({ code, message }));
  response.end(JSON.stringify(outcome));
}).listen(process.argv[2], '127.0.0.1', () => console.log('{"event":"ready"}'));
