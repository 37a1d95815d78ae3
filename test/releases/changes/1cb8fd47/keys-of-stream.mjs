import { itemsOf, start } from './shared/calls.mjs';

const { pool: bank } = await start('Bank', { charge: (_, call) => call.key });
const { pool, replace } = await start(
  'Payroll',
  class {
    people = ['a', 'b', 'c', 'd', 'd'];
    async *pay(_, call) {
      for (const person of this.people.slice(call.received))
        yield await bank.charge(person, { parent: call });
    }
  },
);
console.log(await itemsOf(pool.session().pay(1, { key: 'may' })));
console.log(await itemsOf(pool.session().pay(1, { key: 'may' }), (count) => count === 2 && replace()));
process.exit();
