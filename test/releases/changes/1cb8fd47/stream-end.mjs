import { itemsOf, start } from './shared/calls.mjs';

const { pool } = await start(
  'Lists',
  {
    async *list() {
      yield 1;
    },
  },
  {
    async around(_, next) {
      const result = await next();
      console.log(typeof result);
      return result;
    },
  },
);
console.log(await itemsOf(pool.list()));
process.exit();
