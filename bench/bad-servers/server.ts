// One service behind three doors: an object, a class, and HTTP. Arguments: the registrar, and the time of a query and the database's connections.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { silent } from 'rserpool';
import { serve } from 'rserpool/rpc';

export type Ailment = 'none' | 'throws' | 'slow' | 'hangs';

const [registrar = '', queryMs, connections] = process.argv.slice(2);
let ailment: Ailment = 'none';

/** Queries wait for a connection, however long ago their caller has left. Each door has its own database, so all can be measured at once. */
function database(): () => Promise<void> {
  const waiting: (() => void)[] = [];
  let free = Number(connections);
  return async () => {
    if (ailment === 'throws') throw new Error('no database');
    if (ailment === 'hangs') await new Promise(() => undefined);
    if (free-- <= 0) await new Promise<void>((resolve) => waiting.push(resolve));
    await sleep(Number(queryMs) * (ailment === 'slow' ? 10 : 1));
    free++;
    waiting.shift()?.();
  };
}

const [ofSessions, ofHttp] = [database(), database()];
export const prices = { get: database() };
export class Cart {
  count = 0;

  async add(): Promise<void> {
    this.count++;
    await ofSessions();
  }
}

const options = { registrars: [registrar], transport: 'tcp', log: silent } as const;
await serve('prices', prices, { ...options, methods: ['get'] });
await serve('carts', Cart, { ...options, methods: ['add'], key: 'ab'.repeat(32) });
const web = createServer({ keepAliveTimeout: 0 }, (_, response) => {
  ofHttp().then(
    () => response.end(),
    () => response.writeHead(500).end(),
  );
});
await once(web.listen(0, '127.0.0.1'), 'listening');
process.on('message', (given: Ailment) => process.send?.((ailment = given)));
process.on('disconnect', () => process.exit());
process.send?.((web.address() as AddressInfo).port);
