import { itemsOf, start } from './shared/calls.mjs';

let hasEnded = false;
const { pool } = await start(
  'Lists',
  {
    async *list() {
      yield 1;
      hasEnded = true;
    },
  },
  {
    async around(_, next) {
      // This comment has the word yield.
      const result = await next();
      console.log('next has waited:', hasEnded);
      return result;
    },
  },
);
console.log(await itemsOf(pool.list()));
process.exit();
