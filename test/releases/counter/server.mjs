// node server.mjs NAME REGISTRAR...
import { serve } from 'rserpool/rpc';

const [name, ...registrars] = process.argv.slice(2);

class Counter {
  count = 0;
  note = '';

  add({ note = this.note }) {
    this.note = note;
    return { count: ++this.count, note, name };
  }
}

/** Stores what JSON does not have. */
class Diary extends Counter {
  add(input) {
    this.began ??= new Date();
    this.ratio = NaN;
    return { ...super.add(input), began: this.began, ratio: this.ratio };
  }
}

await serve('counters', Counter, { registrars, methods: ['add'] });
await serve('doublers', { double: ({ value }) => 2 * value }, { registrars, methods: ['double'] });
await serve('diaries', Diary, { registrars, methods: ['add'] });
console.log('{"event":"ready"}');
