import { connect } from 'rserpool/rpc/browser';
import { expect, test } from 'vitest';
import { shopOf } from './front-door.ts';

class Wallet {
  cents = 0;
  credit(cents: number): number {
    return (this.cents += cents);
  }
}

test("a page's key counts once, although its caller headers change", async () => {
  const { startGateway } = await shopOf(Wallet);
  const api = await startGateway({ forwardHeaders: ['cookie'], callerHeaders: ['cookie'] });
  const open = (cookie: string) =>
    connect<typeof Wallet>(`${api}/calls/shop`, { timeoutMs: 600_000, headers: { cookie } });
  const wallet = open('seen=1').session();
  await wallet.credit(100, { key: 'a' });
  const later = open('seen=2').session({ from: await wallet.save() });
  const error = await later.credit(100, { key: 'a' }).catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ code: 'duplicate-key', data: { first: 'succeeded' } });
  expect(await later.credit(1)).toBe(101);
});

test.each(['with', 'without'])('a JSON call counts once, if the first came %s a token', async (how) => {
  const api = await (await shopOf(Wallet)).startGateway();
  const post = async (input: number, session: string | undefined, key?: string) => {
    const response = await fetch(`${api}/calls/shop/credit`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...(key && { 'idempotency-key': key }) },
      body: JSON.stringify({ input, session }),
    });
    return { status: response.status, ...((await response.json()) as { session?: string }) };
  };
  const before = how === 'with' ? (await post(0, undefined)).session : undefined;
  const { session } = await post(100, before, 'a');
  expect(await post(100, session, 'a')).toMatchObject({
    status: 409,
    error: { code: 'duplicate-key', data: { first: 'succeeded' }, mayBeDone: true },
  });
  // A caller that has lost the response still has the earlier token.
  expect(await post(100, before, 'a')).toMatchObject({ status: 200, result: 100 });
});
