import { start } from './shared/calls.mjs';

const { pool } = await start('Lists', {
  async *empty() {
    yield* [];
  },
});
console.log(typeof (await pool.empty()));
process.exit();
