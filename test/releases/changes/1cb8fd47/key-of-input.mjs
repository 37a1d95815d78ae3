import { start } from './shared/calls.mjs';

const { pool } = await start('Bank', { charge: (_, call) => call.key });
console.log(await pool.charge({ orderId: 7, cents: 2 }, { key: 'order-1' }));
process.exit();
