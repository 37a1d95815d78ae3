// Long strings as results, which travel without JSON.
import { expect, test } from 'vitest';
import { failureOf, servedPool } from '../calls-world.ts';

class Pages {
  count = 0;

  render({ front, filler, times }: { front: string; filler: string; times: number }): string {
    this.count++;
    return front + filler.repeat(times);
  }

  rendered(): number {
    return this.count;
  }
}

test('a long text arrives as it was, whatever it begins with, and its call counts', async () => {
  const { pool } = await servedPool(Pages);
  const fronts = ['', '\ufeff', '\ud800', '\udc00\ud800', '\t![]', '"\\\n\0', '{"a":1}', '😀ü'];
  const first = pool.session();
  for (const pages of [first, pool.session({ from: await first.save() })]) {
    for (const front of fronts)
      for (const [filler, times] of [
        ['x', 2_000],
        ['€', 2_000],
        ['x', 300_000],
      ] as const)
        expect((await pages.render({ front, filler, times })) === front + filler.repeat(times)).toBe(true);
    expect(await pages.rendered()).toBe(3 * fronts.length);
  }
});

test('the limit of a text is in bytes, and its quotes count once', async () => {
  const pages = (await servedPool(Pages)).pool.session();
  expect(await pages.render({ front: '', filler: '"', times: 1_044_480 })).toHaveLength(1_044_480);
  for (const [filler, times] of [
    ['x', 1_044_481],
    ['€', 348_161],
    ['x', 2_000_000],
  ] as const)
    expect((await failureOf(pages.render({ front: '', filler, times })))[0]).toBe('not-data');
  expect(await pages.rendered()).toBe(1);
});
