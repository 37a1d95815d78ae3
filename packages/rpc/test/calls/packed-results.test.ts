// Lists as results, which travel packed. packages/rpc-engine/test/packed compares the two forms.
import { ResultPacker } from '@rserpool/rpc-engine';
import { expect, onTestFinished, test, vi } from 'vitest';
import { servedPool } from '../calls-world.ts';

const rowOf = (id: number) => ({ id, at: new Date(id), note: undefined, tags: ['né'] });

class Ledger {
  rows = [rowOf(0)];

  add(): object[] {
    this.rows.push(rowOf(this.rows.length));
    return this.rows;
  }

  index(): Map<number, object> {
    return new Map(this.rows.map((row) => [row.id, row]));
  }
}

test('a list is packed, also in a session from a token, and a Map is not', async () => {
  const spy = vi.spyOn(ResultPacker.prototype, 'pack');
  onTestFinished(() => spy.mockRestore());
  const { pool } = await servedPool(Ledger);
  const first = pool.session();
  expect(await first.add()).toStrictEqual([0, 1].map(rowOf));
  const second = pool.session({ from: await first.save() });
  expect(await second.add()).toStrictEqual([0, 1, 2].map(rowOf));
  const third = pool.session({ from: await second.save() });
  expect(await third.index()).toStrictEqual(new Map([0, 1, 2].map((id) => [id, rowOf(id)])));
  const packedMethods = spy.mock.calls.filter((_, index) => spy.mock.results[index]?.value !== undefined);
  expect(packedMethods.map(([method]) => method)).toEqual(['add', 'add']);
});
