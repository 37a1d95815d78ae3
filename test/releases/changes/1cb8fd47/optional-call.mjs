// Corrects 0.3.0: a remote caller passed for a local one.
import { codeOf, start } from './shared/calls.mjs';

const { pool } = await start('People', {
  show: (_, call = null) => (call === null ? 'all fields' : 'public fields'),
  who: (_, call = null) => (call && call.user ? call.user : 'anonymous'),
});
console.log(await pool.show(), await pool.who().catch(codeOf));
process.exit();
