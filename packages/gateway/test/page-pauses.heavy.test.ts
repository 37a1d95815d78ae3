// Runs that wait for their page, at real gateways and servers.
import { randomUUID } from 'node:crypto';
import type { Call } from 'rserpool/rpc';
import { connect } from 'rserpool/rpc/browser';
import { expect, test } from 'vitest';
import { shopOf } from './front-door.ts';

const patient = { timeoutMs: Infinity, silenceTimeoutMs: Infinity };

class Shop {
  notes = 'x'.repeat(40_000);
  words = 0;

  async buy(_: undefined, { step, context }: Call<Set<string>>): Promise<string> {
    const order = await step('order', () => randomUUID());
    await step(order, ({ key }) => void context.add(`${order} ${key}`));
    return order;
  }
  async *write(_: undefined, call: Call<Set<string>>): AsyncGenerator<number> {
    while (this.words < 20) {
      await call.step(`word ${this.words}`, ({ key }) => void call.context.add(key));
      yield this.words++;
    }
  }
}

async function started() {
  const ledger = new Set<string>();
  const shop = await shopOf(Shop, { context: ledger as never });
  return { ...shop, ledger, url: `${await shop.startGateway()}/calls/shop` };
}

test('the next server runs no step for a journal that only the gateway has', async () => {
  const { url, ledger, server, startServer } = await started();
  let requests = 0;
  const losing = async (to: string, init: RequestInit): Promise<Response> => {
    const response = await fetch(to, init);
    if (++requests !== 3) return response;
    await response.text(); // it has the order
    await startServer();
    await server.abort();
    await connect<typeof Shop>(url, patient).session().save();
    throw new Error('lost');
  };
  const order = await connect<typeof Shop>(url, { ...patient, fetch: losing })
    .session()
    .buy();
  expect([...ledger].map((charge) => charge.split(' ')[0])).toEqual([order]);
});

test('a stream with steps pays once for each item that is taken, and sends its state only at the end', async () => {
  const { url, ledger } = await started();
  let loadedLength = 0;
  const counting = async (to: string, init: RequestInit): Promise<Response> => {
    const response = await fetch(to, init);
    loadedLength += (await response.clone().text()).length;
    return response;
  };
  const entries = new Map<string, string>();
  const storage = {
    getItem: (name: string) => entries.get(name) ?? null,
    setItem: entries.set.bind(entries),
  };
  const shop = connect<typeof Shop>(url, { ...patient, fetch: counting }).session({ storage, name: 'shop' });
  const words: number[] = [];
  for (const limit of [5, Infinity]) {
    for await (const word of shop.write()) if (words.push(word) === limit) break;
    expect(entries.get('shop')).toMatch(/^s\d\.[\w.~-]+$/); // programs take the entry for a token
  }
  expect([words, ledger.size]).toEqual([[...Array(20).keys()], 20]);
  // Three tokens of 54 kB: the session's first, and one for each call. No step carries the state.
  expect(loadedLength).toBeLessThan(200_000);
  expect(await shop.save()).toMatch(/^s1\./);
});

test("an app's origin can be allowed, and another may read only that it is refused", async () => {
  const url = `${await (await shopOf({ ping: () => 1 })).startGateway({ origins: ['capacitor://localhost'] })}/calls/shop/ping`;
  const answerTo = async (origin: string, query = '') => {
    const { status, headers } = await fetch(url + query, { method: 'POST', headers: { origin } });
    return [status, headers.get('access-control-allow-origin')];
  };
  expect(await answerTo('capacitor://localhost')).toEqual([200, 'capacitor://localhost']);
  expect(await answerTo('null')).toEqual([403, null]);
  expect(await answerTo('capacitor://other', '?origin')).toEqual([403, '*']);
});
