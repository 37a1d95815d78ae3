import { itemsOf, start } from './shared/calls.mjs';

const { pool, replace } = await start(
  'Logs',
  class {
    progress = { line: 0 };
    async *lines(_, { received }) {
      for (let line = received; line < 5; line++) yield (this.progress.line = line);
    }
    position() {
      return this.progress.line;
    }
  },
);
const log = pool.session();
console.log(await itemsOf(log.lines(), (count) => count === 3 && replace()), await log.position());
process.exit();
