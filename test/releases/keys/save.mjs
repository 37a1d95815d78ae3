// node save.mjs COMMAND VERSION: prints what a customer of that release may have stored.
import { all, carts, pageWith } from './shop.mjs';

const cart = carts.session();
await cart.add('tea');
const tokens = { first: await cart.save() };
const later = carts.session({ from: tokens.first });
await later.pay();
await later.add('milk');
tokens['with a history'] = await later.save();

const entries = {};
if (process.argv[3] !== '0.2.0') {
  await later.steps({ failsAt: 1 }).catch(() => undefined);
  tokens['with a checkpoint'] = await later.save();

  const written = [];
  const page = await pageWith(null, (entry) => written.push(entry));
  await page.add('tea');
  entries['between calls'] = written.at(-1);
  await all(page.instalments());
  entries['in a stream'] = written.filter((entry) => entry.includes('\n'))[2];
}
process.stdout.write(JSON.stringify({ tokens, entries }), () => process.exit());
