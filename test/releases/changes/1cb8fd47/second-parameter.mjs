import { codeOf, start } from './shared/calls.mjs';

const fake = { method: 'fake' };
const methodOf = (call) => call.method;
const { pool } = await start('People', {
  passes: (_, given = fake) => methodOf(given),
  tests: (_, given = null) => given !== null,
});
console.log(await pool.passes().catch(codeOf), await pool.tests());
process.exit();
