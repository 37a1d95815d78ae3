// The copy of a step's error is compared with the original, in the first run and in a replay.
import { format, inspect } from 'node:util';
import { describe, expect, test } from 'vitest';
import { CallError } from '../../src/index.ts';
import { deferred } from '../../../pool/src/waiting.ts';
import { errorOf, unavailable } from '../step-support.ts';
import { servedOrder } from './deprecated-world.ts';

const spread = (value: object): object => ({ ...value });

class ShopError extends CallError {
  readonly cents = 5;
  readonly #token = 'secret';
  constructor() {
    super('declined', 'no');
  }
  get token(): string {
    return this.#token;
  }
}
class Spreading extends ShopError {
  toJSON(): object {
    return spread(this);
  }
}
class Inheriting extends Spreading {
  readonly sku = 'tea';
}
class Redacting extends Spreading {
  readonly card = 'secret';
  override toJSON(): object {
    return { ...super.toJSON(), card: '***' };
  }
  [inspect.custom](): string {
    return 'redacted';
  }
}
class Private extends ShopError {
  readonly card = 'secret';
  readonly #last = 42;
  toJSON(): object {
    return { last: this.#last };
  }
  [inspect.custom](): string {
    return `card ${this.#last}`;
  }
}
class Large extends ShopError {
  readonly total = 5n;
}

describe.each([{ steps: ['charge'] }, { steps: ['charge', 'rethrow'] }])(
  'an error from $steps',
  ({ steps }) => {
    async function observe(original: CallError, read: (error: object) => unknown) {
      const seen: unknown[] = [];
      const { order, logged } = await servedOrder(async ({ step }) => {
        let error = original;
        const fail = () => Promise.reject(error);
        for (const name of steps) error = await errorOf(step(name, fail));
        seen.push(read(error));
        await step('refund', () => seen.length === 1 && unavailable());
      });
      await errorOf(order.run());
      await order.run();
      expect(seen[1]).toEqual(seen[0]);
      return { value: seen[0], warnings: logged('step outcome changed').map(({ text }) => text) };
    }

    test("logs a field that the handler assigns, and no getter's value", async () => {
      const read = (error: object) => [
        spread(Object.assign(error, { cents: 7 })),
        format('%o', error).includes('secret'),
      ];
      expect((await observe(new ShopError(), read)).value).toEqual([
        expect.objectContaining({ cents: 7 }),
        false,
      ]);
    });

    test('causes a warning if it loses its name', async () => {
      const original = Object.defineProperty(new ShopError(), 'name', { value: 'SoldOut' });
      expect(await observe(original, (error) => (error as Error).name)).toEqual({
        value: 'CallError',
        warnings: [expect.stringContaining("instead of 'SoldOut'")],
      });
    });

    test("has its own class's name after a check for the base class", async () => {
      const read = (error: object) => error instanceof ShopError && error.constructor.name;
      expect(await observe(new Inheriting(), read)).toEqual({ value: 'Inheriting', warnings: [] });
    });

    test('causes a warning if it loses a symbol property', async () => {
      const brand = Symbol('brand');
      const original = Object.assign(new ShopError(), { [brand]: true });
      expect(await observe(original, (error) => brand in error)).toEqual({
        value: false,
        warnings: [expect.stringContaining('Symbol(brand)')],
      });
    });

    test('keeps inherited and non-enumerable properties', async () => {
      class SoldOut extends ShopError {}
      Object.assign(SoldOut.prototype, { status: 409 });
      const original = Object.defineProperty(new SoldOut(), 'refundable', { value: true });
      const read = (error: { status?: number; refundable?: boolean }) => [
        error.status,
        error.refundable,
        error instanceof ShopError && spread(error),
      ];
      expect((await observe(original, read)).value).toEqual([409, true, spread(original)]);
    });

    // Vitest fails the run at any unhandled rejection.
    test('survives getters whose promises reject', async () => {
      class Lazy extends ShopError {
        get body(): Promise<unknown> {
          return new Response(this.message).json();
        }
        get details(): object {
          return { bodies: [this.body] };
        }
        get collections(): object {
          return new Map([['bodies', new Set([this.body])]]);
        }
        get wrapped(): object {
          return Object.assign(new ShopError(), { body: this.body });
        }
      }
      const { value, warnings } = await observe(new Lazy(), (error) => error instanceof Lazy && error.cents);
      expect([value, warnings[0]]).toEqual([5, expect.stringContaining("without its property 'body'")]);
    });

    test.each([
      [ShopError, [ShopError]],
      [Spreading, [Spreading]],
      [Inheriting, [Spreading]],
      [Redacting, [ShopError, Redacting, Spreading]],
    ])('has the JSON and the fields of the original: %o', async (Class, checks) => {
      const read = (error: object) => [
        checks.map((Checked) => error instanceof Checked),
        JSON.stringify(error),
        spread(error),
      ];
      expect(await observe(new Class(), read)).toEqual({ value: read(new Class()), warnings: [] });
    });

    test.each([
      [Private, Private, 'public fields and getters only'],
      [Redacting, Spreading, "Check 'error instanceof Redacting'"],
      [Large, Large, 'BigInt'],
    ])('is logged as a plain CallError, with a warning: %o', async (Class, Checked, advice) => {
      const { value, warnings } = await observe(new Class(), (error) => [
        error instanceof Checked,
        JSON.stringify(error),
        inspect(error).includes('secret'),
      ]);
      expect(value).toEqual([true, JSON.stringify(new CallError('declined', 'no')), false]);
      expect(warnings[0]).toContain(advice);
    });
  },
);

test("a static member never has the base class's value by mistake", async () => {
  class Base extends ShopError {
    static refundable = false;
  }
  class SoldOut extends Base {
    static override refundable = true;
  }
  let Checked = Base;
  const { order } = await servedOrder(async ({ step }) => {
    const error = await errorOf(step('ship', () => Promise.reject(new SoldOut())));
    return error instanceof Checked && (error.constructor as typeof Base).refundable;
  });
  await expect(order.run()).rejects.toThrow("static member 'refundable'");
  Checked = SoldOut;
  expect(await order.run()).toBe(true);
});

test('as in 0.4.0, large fields of errors do not fill the journal', async () => {
  const fail = () => Promise.reject(Object.assign(new ShopError(), { body: 'x'.repeat(900_000) }));
  const { order, logged } = await servedOrder(async ({ step }) => {
    let cents = 0;
    for (let row = 0; row < 20; row++) {
      const error = await errorOf(step(`row ${row}`, fail));
      if (error instanceof ShopError) cents += error.cents;
    }
    return cents;
  });
  expect(await order.run()).toBe(100);
  expect(logged('step outcome changed')[0]?.['text']).toContain("without its property 'body'");
});

test('large fields of errors do not fill the journal if their steps fail at once', async () => {
  const rows = Array.from({ length: 20 }, (_, row) => `row ${row}`);
  const outage = deferred();
  let started = 0;
  const fail = async () => {
    if (++started === rows.length) outage.resolve();
    await outage.promise;
    throw Object.assign(new ShopError(), { body: 'x'.repeat(900_000) });
  };
  const { order } = await servedOrder(async ({ step }) => {
    const errors = await Promise.all(rows.map((row) => errorOf(step(row, fail))));
    return errors.map((error) => error instanceof ShopError && error.cents);
  });
  expect(await order.run()).toEqual(rows.map(() => 5));
});

test.each([false, true])(
  'a replay stops instead of confusing two classes of one name, with unwind: %s',
  async (unwind) => {
    const coupons = { NotFound: class extends CallError {} };
    const stock = { NotFound: class extends CallError {} };
    const effects: string[] = [];
    let isSoldOut = (error: CallError): boolean => error instanceof stock.NotFound;
    const { order } = await servedOrder(
      async ({ step }) => {
        const error = await errorOf(
          step('coupon', () => Promise.reject(new coupons.NotFound('no-coupon', ''))),
        );
        const name = isSoldOut(error) ? 'refund' : 'ship';
        await step(name, () => effects.push(name) === 1 && unavailable());
        return name;
      },
      { unwind },
    );
    await errorOf(order.run());
    await expect(order.run()).rejects.toThrow("Two subclasses of CallError are named 'NotFound'");
    isSoldOut = ({ code }) => code === 'sold-out';
    expect([await order.run(), effects]).toEqual(['ship', ['ship', 'ship']]);
  },
);

test('two classes of one name cause a warning even if only a replay checks them', async () => {
  const warehouse = { Rejected: class extends CallError {} };
  const payments = { Rejected: class extends CallError {} };
  let runs = 0;
  const { order, logged } = await servedOrder(async ({ step }) => {
    const error = await errorOf(step('ship', () => Promise.reject(new warehouse.Rejected('sold-out', ''))));
    await step('release', () => ++runs === 1 && unavailable());
    return error instanceof payments.Rejected;
  });
  await errorOf(order.run());
  await order.run();
  expect(logged('step outcome changed')[0]?.['text']).toContain("are named 'Rejected'");
});
