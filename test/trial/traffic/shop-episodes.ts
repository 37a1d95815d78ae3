// Traffic for examples/shop. Like its front end, a visitor continues from a token for each request.
import type { Sessions } from 'rserpool';
import type { Cart } from '../../../examples/shop/carts.ts';
import type { Report } from '../events.ts';
import type { Episode, Exam } from './examiner.ts';
import { maxAtOnce } from './file-episodes.ts';

const pool = 'carts';
const prices = new Map([
  ['tea', 450n],
  ['mug', 900n],
]);
/** The call of a local cart. Its receipt is the amount that it would charge. */
const local = {
  context: { prices, payments: { charge: (cents: bigint) => Promise.resolve(String(cents)) } },
} as unknown as Parameters<Cart['add']>[1];

export function shopEpisodes(
  carts: Sessions<Cart>,
  LocalCart: typeof Cart,
  report: (what: Report) => void,
): Record<'visitors' | 'bigCart' | 'glance', Episode> {
  type Remote = ReturnType<typeof carts.session>;

  const add = (exam: Exam, cart: Remote, twin: Cart, sku: string): Promise<void> =>
    exam.same(
      { pool, text: `add('${sku}')` },
      () => cart.add(sku),
      () => new Map(twin.add(sku, local)),
    );

  async function checkOut(exam: Exam, cart: Remote, twin: Cart): Promise<string> {
    const cents = Number(await twin.checkOut(undefined, local));
    report({ event: 'ordering' });
    const key = await exam.answer({ pool, text: 'checkOut()' }, () => cart.checkOut());
    report({ event: 'receipt', key, cents });
    return key;
  }

  async function visit(exam: Exam, orders: readonly (readonly string[])[], retries: boolean): Promise<void> {
    const twin = new LocalCart();
    let from: string | undefined;
    const request = async (use: (cart: Remote) => Promise<unknown>): Promise<void> => {
      const cart = carts.session({ from });
      await use(cart);
      from = await exam.answer({ pool, text: 'save()' }, () => cart.save());
    };
    for (const skus of orders) {
      for (const sku of skus) await request((cart) => add(exam, cart, twin, sku));
      await request(async (cart) => {
        const key = await checkOut(exam, cart, twin);
        // The browser has missed the answer, and sends the same token again.
        if (retries)
          await exam.same(
            { pool, text: 'checkOut() again' },
            () => carts.session({ from }).checkOut(),
            () => key,
          );
      });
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
      await Promise.all(skus.map((sku) => add(exam, cart, twin, sku)));
      await checkOut(exam, cart, twin);
    },

    glance: (exam) => add(exam, carts.session(), new LocalCart(), 'tea'),
  };
}
