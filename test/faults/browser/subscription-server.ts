// Serves the manual's two subscriptions as they are printed. Each line of a shared file is a sale. Arguments: a registrar, and that file.
import { EventEmitter, on } from 'node:events';
import { readFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { liveStream, serve } from 'rserpool/rpc';
import { evaluate, examples } from '../../product/manual/page-examples.ts';

const [registrar = '', file = ''] = process.argv.slice(2);
const allSales = (): string[] => readFileSync(file, 'utf8').split('\n').slice(0, -1);
const log = {
  read: (position: number, { limit }: { limit: number }) => allSales().slice(position, position + limit),
};

const sales = new EventEmitter();
let emitted = allSales().length;
function emitNewSales(): void {
  for (const sale of allSales().slice(emitted)) {
    emitted++;
    sales.emit('sale', sale);
  }
}
setInterval(emitNewSales, 20);
sales.on('newListener', (event) => {
  if (event === 'sale') console.log(`subscriber ${sales.listenerCount('sale') + 1}`);
});

const handlers = examples('rpc/streams.md', 'Subscriptions');
const shop = evaluate(`{ ${handlers.join()} }`, { liveStream, on, sales, log, setTimeout }) as object;
await serve('shop', shop, {
  methods: ['onSale', 'salesFrom'],
  registrars: [registrar],
  drainTimeoutMs: 4_000,
});
console.log('serving');
