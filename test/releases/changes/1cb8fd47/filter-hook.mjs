// Corrects 0.3.0: the first stream passed unfiltered.
import { itemsOf, start } from './shared/calls.mjs';

const isAsyncIterable = (value) => typeof value?.[Symbol.asyncIterator] === 'function';
async function* redacted(people) {
  for await (const { name } of people) yield { name };
}
const { pool } = await start(
  'People',
  {
    async *list() {
      yield { name: 'a', salary: 1 };
    },
  },
  {
    async around(_, next) {
      const result = await next();
      return isAsyncIterable(result) ? redacted(result) : result;
    },
  },
);
console.log(await itemsOf(pool.list()), await itemsOf(pool.list()));
process.exit();
