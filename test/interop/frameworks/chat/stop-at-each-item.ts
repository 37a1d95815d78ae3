// The SDK's loop runs ahead of its reader, in windows that no click can hit. So a Node client leaves the answer at each item in turn.
// `testPool` also replays each call, and compares the items and the state.
import assert from 'node:assert/strict';
import { CallError } from 'rserpool/rpc';
import { testPool } from 'rserpool/rpc/testing';
import { MemoryStore } from '../../../../packages/rpc/test/named/memory-store.ts';
import { assertRefunds, shop } from './script.ts';

/** Typed here, because the project's type check runs without the example's dependencies. */
declare class Conversation {
  history(): { parts: { state?: string; approval?: { id: string } }[] }[];
  ask(question: object): void;
  decide(decision: { id: string; approved: boolean }): void;
  answer(): AsyncGenerator<{ type: string }>;
}

export async function stopAtEachItem(siteUrl: string): Promise<void> {
  process.env['SHOP_URL'] = new URL('shop', siteUrl).href;
  const source = new URL('../../../../examples/chat/server/conversation.ts', import.meta.url);
  const example = (await import(source.href)) as { Conversation: typeof Conversation };
  const pool = await testPool(example.Conversation, {
    methods: ['history', 'ask', 'decide', 'answer'],
    store: new MemoryStore(),
  });

  /** @returns false if the turn has ended before that item */
  async function stopAt(wanted: number): Promise<boolean> {
    const session = pool.session({ id: `stop at ${wanted}` });
    const lastParts = async () => (await session.history()).at(-1)?.parts ?? [];
    let items = 0;
    async function readAnswer(): Promise<void> {
      // Which words a reply has is random, so they count as one item.
      let previous = '';
      for await (const { type } of session.answer()) {
        if (type !== previous && ++items === wanted) break;
        previous = type;
      }
    }

    shop.reset();
    await session.ask({ id: 'question', role: 'user', parts: [{ type: 'text', text: 'Refund 1001.' }] });
    try {
      await readAnswer();
      const id = (await lastParts()).at(-1)?.approval?.id;
      if (items < wanted) {
        await session.decide({ id: id ?? assert.fail('no approval is requested'), approved: true });
        await readAnswer();
      }
    } catch (error) {
      assert.ok(error instanceof CallError && error.code === 'unfinished', error as Error);
      await readAnswer();
    }

    // The conversation knows of a refund exactly if the shop has paid it.
    const parts = (await session.history()).flatMap((message) => message.parts);
    const paid = parts.filter(({ approval, state }) => approval && state === 'output-available');
    assertRefunds(paid.length);
    assert.deepEqual(paid.length, shop.count('refund'), `item ${wanted}`);
    return items >= wanted;
  }

  let item = 1;
  while (await stopAt(item)) item++;
  assertRefunds(1);
  await pool.close();
  console.log(
    `After Stop at each of ${item - 1} items, no refund was paid without the conversation knowing it.`,
  );
}
