// server.mjs REGISTRAR OUTSIDE: serves one checkout with sessions and without.
import { CallError, serve } from 'rserpool/rpc';

const [registrar, outside] = process.argv.slice(2);

async function send(order, step, { key }) {
  const body = JSON.stringify({ order, step, key, pid: process.pid });
  const response = await fetch(outside, { method: 'POST', body });
  if (!response.ok) throw new Error(`status ${response.status}`);
  return response.json();
}

/** The outcome of this step is an error. @returns why the card was declined */
async function tryCard(order, call) {
  try {
    return await call.step('card', async (step) => {
      await send(order, 'card', step);
      throw new CallError('declined', 'the card was declined', { data: 'expired' });
    });
  } catch (error) {
    if (error.code === 'declined') return error.data;
    throw error;
  }
}

async function checkOut({ order }, call) {
  const act = (name) => call.step(name, (step) => send(order, name, step));
  const cents = await act('quote');
  const declined = await tryCard(order, call);
  await act('charge');
  await act('ship');
  return { cents, declined };
}

class Cart {
  orders = [];

  async checkOut(input, call) {
    const number = this.orders.push(input.order);
    return { ...(await checkOut(input, call)), number };
  }
}

const options = { transport: 'tcp', registrars: [registrar], key: '5e'.repeat(32), methods: ['checkOut'] };
await Promise.all([serve('carts', Cart, options), serve('tills', { checkOut }, options)]);
console.log('{"event":"ready"}');
