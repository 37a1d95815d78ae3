import { codeOf, start } from './shared/calls.mjs';

const { pool: inner } = await start('Inner', { known() {} });
const { pool } = await start('Outer', { ask: (_, parent) => inner.unknown(1, { parent }) });
console.log(await pool.ask().catch(codeOf));
process.exit();
