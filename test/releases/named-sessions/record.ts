// Prints a recording of this tree's format. Keep it as a new file; never rewrite one.
//   node test/releases/named-sessions/record.ts > test/releases/named-sessions/version-N.json
import { type StoreEntry, unfinished } from 'rserpool/rpc';
import { asAnn, order, shopOn } from './shop.ts';
import type { Recording } from './shop.ts';

const entries: Record<string, StoreEntry> = {};
let shipKey = '';
let isDown = true;
const shop = await shopOn(
  entries,
  () => 'receipt 1',
  (key) => {
    shipKey = key;
    if (isDown) throw new Error('the warehouse is down');
  },
);
const [account, deleted] = [shop.session({ id: 'änn/1' }), shop.session({ id: 'deleted' })];
await deleted.add('secret', asAnn);
await deleted.forget(undefined, asAnn);
await account.add(new Map([[1n, Buffer.from('rich')]]), { ...asAnn, key: 'event 1' });
await account.pay(order, asAnn).catch(() => undefined);
const during = { ...entries };
isDown = false;
await (await unfinished(account, asAnn))?.resume(asAnn);
await shop.close();
console.log(JSON.stringify({ during, after: entries, shipKey } satisfies Recording, undefined, 2));
