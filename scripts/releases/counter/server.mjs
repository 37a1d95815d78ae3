// node server.mjs NAME REGISTRAR...
import { serve } from 'rserpool';

const [name, ...registrars] = process.argv.slice(2);

class Counter {
  count = 0;
  note = '';

  add({ note = this.note }) {
    this.note = note;
    return { count: ++this.count, note, name };
  }
}

await serve('counters', Counter, { registrars, key: '5e'.repeat(32) });
await serve('doublers', { double: ({ value }) => 2 * value }, { registrars });
console.log('{"event":"ready"}');
