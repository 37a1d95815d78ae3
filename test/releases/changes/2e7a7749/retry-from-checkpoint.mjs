// Corrects 0.3.0: a retry with the same key went on from its checkpoint, but with the idempotency keys of the first instalments.
import { start } from './shared/calls.mjs';

const charges = new Set();
const { pool: bank } = await start('bank', { charge: (_, { key }) => void charges.add(key) });
let failsAt;
class Plan {
  paid = 0;

  async pay(months, call) {
    while (this.paid < months) {
      if (this.paid === failsAt) throw new Error('the database is away');
      await bank.charge(100, { parent: call });
      this.paid++;
      await call.checkpoint();
    }
    return this.paid;
  }
}
const { pool } = await start('plans', Plan);
for (const key of ['in the session', 'through a token']) {
  let plan = pool.session();
  charges.clear();
  failsAt = 3;
  const code = await plan.pay(6, { key }).catch((error) => error.code);
  failsAt = undefined;
  if (key === 'through a token') plan = pool.session({ from: await plan.save() });
  console.log(
    `${code}, and retried ${key}: ${await plan.pay(6, { key })} instalments, ${charges.size} charges`,
  );
}
process.exit();
