// A server for the measurement of many sessions. Arguments: its pool, and the registrar.
import { serve } from 'rserpool/rpc';
import { key } from './shapes.ts';

export class Counter {
  count = 0;

  add(): number {
    return ++this.count;
  }
}

const [pool = '', registrar = ''] = process.argv.slice(2);
await serve(pool, Counter, {
  registrars: [registrar],
  key,
  methods: ['add'],
  policy: { name: 'round-robin' },
});
process.on('disconnect', () => process.exit());
process.send?.('ready');
