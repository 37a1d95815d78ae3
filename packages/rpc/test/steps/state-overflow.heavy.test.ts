// A state that outgrows its limit, and how its session gets out of that.
import { describe, expect, test } from 'vitest';
import { unfinished } from '../../src/browser.ts';
import type { Call } from '../../src/index.ts';
import { all, failureOf as outcomeOf, recordingLog, servedPool } from '../calls-world.ts';
import { appOf, failureOf } from '../web-app.ts';

type Bill = Call<string[]>;

class Chat {
  tags = ['a', 'b'];
  messages: string[] = [];

  async *ask({ turn, length }: { turn: number; length: number }, { step, context }: Bill) {
    const answer = await step('model', ({ key }) => {
      context.push(key);
      return String(turn).padEnd(length, '.');
    });
    yield answer.length;
    this.messages.push(answer);
  }
  add(length: number): void {
    this.messages.push('0'.padEnd(length, '.'));
  }
  shorten(): void {
    this.messages.shift();
  }
  untag(): void {
    this.tags.pop();
  }
  turns(): number[] {
    return this.messages.map((text) => Number.parseInt(text));
  }
}

const methods = ['ask', 'add', 'shorten', 'untag', 'turns'];
const turn = (number: number, length = 300_000) => ({ turn: number, length });

async function chatOf(client: string) {
  const bills: string[] = [];
  const { log, logged } = recordingLog();
  const options = { methods, context: bills, log };
  const { open, storage } = appOf<typeof Chat>(2, options, Chat);
  const chat =
    client === 'Node' ? (await servedPool(Chat, options)).pool.session() : open().session({ storage });
  return { chat, bills, logged, reload: () => open().session({ storage }) };
}

/** Three turns fit, and the fourth has overflowed. */
async function overflowedChatOf(client: string) {
  const parts = await chatOf(client);
  for (const number of [1, 2, 3]) await all(parts.chat.ask(turn(number)));
  const failure = await failureOf(all(parts.chat.ask(turn(4))));
  expect(failure).toMatchObject({ code: 'state-too-large', unfinished: true });
  return parts;
}

describe.each(['Node', 'browser'])('with the %s client', (client) => {
  test('an overflow is logged with its size and its largest field, and changes nothing', async () => {
    const { chat, logged } = await chatOf(client);
    await chat.add(1_000_000);
    const data = { sizeBytes: 1_100_037, maxStateBytes: 1_044_480, largestField: 'messages' };
    const message = expect.stringContaining('Call a method that shortens the state') as unknown;

    await expect(chat.add(100_000)).rejects.toMatchObject({ code: 'state-too-large', message, data });
    expect(logged('state too large')).toMatchObject([{ level: 'error', method: 'add', ...data }]);
    expect(JSON.stringify(logged('state too large'))).not.toContain('...');
    await expect(chat.add(2_000_000)).rejects.toMatchObject({ data: { largestField: 'messages' } });
    expect(await chat.turns()).toEqual([0]);
  });

  test('a call that is repeated after the shortening keeps its turn, and pays once', async () => {
    const { chat, bills, logged } = await overflowedChatOf(client);
    expect(await failureOf(all(chat.ask(turn(4))))).toMatchObject({ code: 'state-too-large' });
    await chat.shorten();
    await chat.shorten();
    await all(chat.ask(turn(4)));

    expect([await chat.turns(), bills.length]).toEqual([[3, 4], 4]);
    expect(logged('call abandoned')).toEqual([]);
  });

  test('until the shortening, no other call pays or changes the state', async () => {
    const { chat, bills } = await overflowedChatOf(client);
    const blocked = { code: 'state-too-large', data: { method: 'ask', input: turn(4) } };

    await expect(all(chat.ask(turn(5, 10)))).rejects.toMatchObject(blocked);
    await expect(chat.add(1)).rejects.toMatchObject(blocked);
    await expect(chat.untag()).rejects.toMatchObject(blocked);
    expect([await chat.turns(), bills.length]).toEqual([[1, 2, 3], 4]);
  });

  test('after the shortening, other calls stay blocked, and the repeat does not pay again', async () => {
    const { chat, bills } = await overflowedChatOf(client);
    const blocked = { code: 'state-too-large', data: { method: 'ask', input: turn(4) } };
    await chat.shorten();

    await expect(all(chat.ask(turn(0, 10)))).rejects.toMatchObject(blocked);
    await expect(chat.add(10)).rejects.toMatchObject(blocked);
    await all(chat.ask(turn(4)));
    await chat.add(10);
    expect([await chat.turns(), bills.length]).toEqual([[2, 3, 4, 0], 4]);
  });

  test('abandoning the turn lets other calls change the state', async () => {
    const { chat, logged } = await overflowedChatOf(client);
    await chat.save({ abandon: true });
    await chat.add(10);

    expect(logged('call abandoned')).toMatchObject([{ level: 'warn', method: 'ask' }]);
    expect(await chat.turns()).toEqual([1, 2, 3, 0]);
  });
});

test('a page can shorten and resume after a reload', async () => {
  const { reload, bills } = await overflowedChatOf('browser');
  await reload().shorten();
  const chat = reload();
  const open = await unfinished(chat);
  expect(open?.isStopped).toBe(true); // so that the page does not resume it unasked
  await all(open?.resume() as AsyncIterable<unknown>);

  expect([await chat.turns(), bills.length, await unfinished(chat)]).toEqual([[2, 3, 4], 4, undefined]);
});

test('a token above a lowered limit opens with a new field, and can shrink but not grow', async () => {
  class TitledChat extends Chat {
    title = 'none';
  }
  const { pool, deploy, replace } = await servedPool(Chat, { methods });
  const first = pool.session();
  for (let count = 0; count < 3; count++) await first.add(1_000);
  const from = await first.save();
  await deploy(TitledChat);
  await replace('abort', { maxStateBytes: 1_500 });
  const chat = pool.session({ from });

  expect(await outcomeOf(chat.add(1))).toEqual(['state-too-large', false]);
  await chat.shorten();
  await chat.shorten();
  await chat.add(1);
  expect(await chat.turns()).toEqual([0, 0]);
});

test('the largest state still moves with remembered keys and an overflowed call beside it', async () => {
  const { pool, replace } = await servedPool(Chat, { methods, context: [], owner: () => 'ann' });
  const first = pool.session();
  for (let count = 0; count < 32; count++) await first.add(1, { key: `add ${count}` });
  await first.add(1_044_300);
  const input = { ...turn(1), note: 'x'.repeat(1_400) };
  await expect(all(first.ask(input, { key: 'ask' }))).rejects.toMatchObject({ code: 'state-too-large' });
  await replace('abort');

  expect(await pool.session({ from: await first.save() }).turns()).toHaveLength(33);
});
