// Traffic for examples/shop. Like its front end, a visitor continues from a token for each request.
import type { Sessions } from 'rserpool/rpc';
import type { Cart } from '../../../../examples/shop/carts.ts';
import type { Report } from '../events.ts';
import type { Change, Episode, Exam } from './examiner.ts';
import { maxAtOnce } from './file-episodes.ts';

const pool = 'carts';
const prices = new Map([
  ['tea', 450n],
  ['mug', 900n],
]);
/** Each order without a receipt could hide a double charge in the ledger, so a visitor repeats it with the same token. */
const orderTries = 4;
/** The call of a local cart. Its receipt is the amount that it would charge. */
const local = {
  step: (_name: string, act: () => unknown) => Promise.resolve(act()),
  context: { prices, payments: { charge: (cents: bigint) => Promise.resolve(String(cents)) } },
} as unknown as Parameters<Cart['add']>[1];

export function shopEpisodes(
  carts: Sessions<Cart>,
  LocalCart: typeof Cart,
  report: (what: Report) => void,
): Record<'visitors' | 'bigCart' | 'glance', Episode> {
  type Remote = ReturnType<typeof carts.session>;

  const add = (cart: Remote, twin: Cart, sku: string): Change => [
    { pool, text: `add('${sku}')` },
    () => cart.add(sku),
    () => new Map(twin.add(sku, local)),
  ];

  async function checkOut(exam: Exam, nextCart: () => Remote, twin: Cart, tries: number): Promise<string> {
    const cents = Number(await twin.checkOut(undefined, local));
    report({ event: 'ordering' });
    const key = await exam.insist(
      { pool, text: 'checkOut()', isOrder: true },
      () => nextCart().checkOut(),
      tries,
    );
    report({ event: 'receipt', key, cents });
    return key;
  }

  async function visit(exam: Exam, orders: readonly (readonly string[])[], retries: boolean): Promise<void> {
    const twin = new LocalCart();
    let from: string | undefined;
    const save = (cart: Remote): Promise<string> => exam.answer({ pool, text: 'save()' }, () => cart.save());
    for (const skus of orders) {
      for (const sku of skus) {
        const cart = carts.session({ from });
        await exam.same(...add(cart, twin, sku));
        from = await save(cart);
      }
      let cart!: Remote;
      const key = await checkOut(exam, () => (cart = carts.session({ from })), twin, orderTries);
      // The browser has missed the answer, and sends the same token again.
      if (retries)
        await exam.same(
          { pool, text: 'checkOut() again', isOrder: true },
          () => carts.session({ from }).checkOut(),
          () => key,
        );
      from = await save(cart);
    }
  }

  return {
    visitors(exam, draw) {
      const order = (): string[] => [
        'mug',
        ...Array.from({ length: draw.integer(0, 2) }, () => draw.oneOf(['tea', 'mug', 'unsold'])),
      ];
      return exam.atOnce(draw.magnitude(maxAtOnce), () =>
        visit(exam, Array.from({ length: draw.integer(1, 2) }, order), draw.chance(0.3)),
      );
    },

    async bigCart(exam, draw) {
      const [cart, twin] = [carts.session(), new LocalCart()];
      const skus = [
        'mug',
        ...Array.from({ length: draw.magnitude(maxAtOnce) - 1 }, () => draw.oneOf(['tea', 'mug', 'unsold'])),
      ];
      await exam.inOrder(skus.map((sku) => add(cart, twin, sku)));
      // Without a token, a second try would be another order.
      if (twin.items.size > 0) await checkOut(exam, () => cart, twin, 1);
    },

    glance: (exam) => exam.same(...add(carts.session(), new LocalCart(), 'tea')),
  };
}
