import { inspect } from 'node:util';
import { start } from './shared/pool.mjs';

const { pool } = await start('echo', { echo: (value) => value });
for (const value of [{ name: undefined }, new Date(0), NaN, new Map([[1, 2]]), Buffer.from('a')])
  console.log(inspect(await pool.echo(value)));
process.exit();
