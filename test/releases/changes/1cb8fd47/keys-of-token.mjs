import { start } from './shared/calls.mjs';

const { pool } = await start(
  'Carts',
  class {
    view() {}
    pay(_, call) {
      return call.key;
    }
  },
);
const from = await pool.session().save();
const first = await pool.session({ from }).pay();
const cart = pool.session({ from });
await cart.view();
const next = await cart.save();
console.log('the same token repeats the key:', first === (await pool.session({ from }).pay()));
console.log('a new token repeats it:', first === (await pool.session({ from: next }).pay()));
process.exit();
