// server.mjs ENTRY REGISTRAR OUTSIDE: serves one checkout with sessions and without, by the entry point ENTRY.
const [entry, registrar, outside] = process.argv.slice(2);
const { CallError, serve } = await import(entry);

class CardDeclined extends CallError {
  constructor(reason) {
    super('declined', 'the card was declined');
    this.reason = reason;
  }
}

async function send(order, step, { key }) {
  const body = JSON.stringify({ order, step, key, pid: process.pid });
  const response = await fetch(outside, { method: 'POST', body });
  if (!response.ok) throw new Error(`status ${response.status}`);
  return response.json();
}

/** These steps have outcomes that only `serve` from the root of 0.8.0 records. @returns why the card was declined */
async function tryCard(order, call) {
  await call.step('notify', async (step) => {
    await send(order, 'notify', step);
    return { close: () => undefined };
  });
  try {
    return await call.step('card', async (step) => {
      await send(order, 'card', step);
      throw new CardDeclined('expired');
    });
  } catch (error) {
    if (error instanceof CardDeclined) return error.reason;
    throw error;
  }
}

async function checkOut({ order, triesCard }, call) {
  const act = (name) => call.step(name, (step) => send(order, name, step));
  const cents = await act('quote');
  const declined = triesCard ? await tryCard(order, call) : 'no';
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
