import { codeOf, start } from './shared/calls.mjs';

const { pool } = await start(
  'Carts',
  class {
    view() {}
    save() {}
  },
  { methods: ['view'] },
);
console.log(
  await pool
    .session()
    .save()
    .then((token) => token.slice(0, 3), codeOf),
);
process.exit();
