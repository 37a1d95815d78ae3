// Prints a recording of a session with many keys, a large state and a long journal. Keep it as a new file; never rewrite one.
//   node test/releases/named-sessions/record-busy.ts > test/releases/named-sessions/busy-version-N.json
import { type StoreEntry, unfinished } from 'rserpool/rpc';
import { asAnn, busyKeyCount, order, shopOn } from './shop.ts';
import type { Recording } from './shop.ts';

const entries: Record<string, StoreEntry> = {};
let shipKey = '';
let isDown = true;
const shop = await shopOn(
  entries,
  () => 'long receipt '.repeat(100),
  (key) => {
    shipKey = key;
    if (isDown) throw new Error('the warehouse is down');
  },
);
const account = shop.session({ id: 'busy' });
await account.add('x'.repeat(12_000), asAnn);
for (let event = 0; event < busyKeyCount; event++)
  await account.add(event, { ...asAnn, key: `event ${event}` });
await account.pay(order, asAnn).catch(() => undefined);
const during = { ...entries };
isDown = false;
await (await unfinished(shop.session({ id: 'busy' }), asAnn))?.resume(asAnn);
await shop.close();
const after = Object.fromEntries(Object.entries(entries).filter(([name, entry]) => entry !== during[name]));
console.log(JSON.stringify({ during, after, shipKey } satisfies Recording, undefined, 2));
