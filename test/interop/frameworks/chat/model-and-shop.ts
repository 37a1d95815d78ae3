// A model and a shop that refuse, fail and hang. The model's plain errors are in other-failures.ts.
import assert from 'node:assert/strict';
import { until } from '@rserpool/testkit/until';
import type { Page } from 'playwright-core';
import {
  approve,
  ask,
  assertRefunds,
  become,
  click,
  endsEarly,
  finish,
  order,
  prompted,
  releaseTool,
  requestRefund,
  rests,
  shop,
  shows,
  startLookup,
  startNewChat,
  stopAnswer,
  transcript,
} from './script.ts';

export async function delayModel(page: Page): Promise<void> {
  await startNewChat(page);
  let reply = await ask(page, 'Is Retry-After obeyed?');
  for (const asDate of [false, true]) {
    const dueAtMs = asDate ? Math.ceil(Date.now() / 1_000 + 3) * 1_000 : Date.now() + 3_000;
    reply.reject(429, { 'retry-after': asDate ? new Date(dueAtMs).toUTCString() : '3' });
    reply = await prompted();
    assert.ok(Date.now() >= dueAtMs, `the retry came ${dueAtMs - Date.now()} ms early`);
  }
  await finish(page, reply, 'A retry waits for the seconds or the date of Retry-After.');

  (await ask(page, 'And an hour?')).reject(429, { 'retry-after': '3600' });
  await endsEarly(page, 'The model is busy. Please ask again later.');

  (await ask(page, 'Does Stop end the wait?')).reject(429, { 'retry-after': '60' });
  await page.getByText('taking longer than usual').waitFor();
  await stopAnswer(page);
}

export async function hangModelAndLookup(page: Page): Promise<void> {
  await startNewChat(page);
  const hanging = await ask(page, 'Does the model hang?');
  hanging.say('Well');
  transcript.push('Well');
  await shows(page);
  await page.getByText('taking longer than usual').waitFor();
  await stopAnswer(page);
  await hanging.closed;

  await startLookup(page, await ask(page, 'Does the shop hang?'));
  await page.getByText('taking longer than usual').waitFor();
  transcript.push('stopped');
  await stopAnswer(page);
  await finish(page, await ask(page, 'Can I go on?'), 'The page shows a hang, and Stop ends it.');
  shop.held = undefined;
}

export async function failLookup(page: Page): Promise<void> {
  await startNewChat(page);
  shop.failing = 'lookUpOrder';
  const reply = await ask(page, 'Does the lookup fail?');
  reply.say('Let me look.');
  reply.useTool('lookUpOrder', order);
  reply.end();
  transcript.push('Let me look.', 'stopped');
  await rests(page, 'Try again', 'Discard');
  assert.equal(shop.count('lookUpOrder'), 3);

  await page.getByLabel('Message').fill('Hello?');
  await page.getByLabel('Message').press('Enter');
  await page.getByText('You can send this once').waitFor();
  await page.getByLabel('Message').clear();

  shop.failing = undefined;
  await click(page, 'Try again');
  transcript.splice(-1, 1, 'done');
  await finish(page, await prompted(), 'A failed lookup keeps the text, and can be tried again.');
}

export async function refuseRefund(page: Page): Promise<void> {
  await startNewChat(page);
  const greedy = await ask(page, 'More than was paid?');
  greedy.useTool('refund', { ...order, cents: 4_901 });
  greedy.end();
  await page.getByText('A manager has to approve').waitFor();
  await become(page, 'manager');
  await click(page, 'Approve');
  transcript.push('error');
  const told = await prompted();
  assert.equal(told.messages.at(-1)?.content, '{"error":"That is more than was paid."}');
  await finish(page, told, 'The model is told why the shop has rejected a refund.');
  assertRefunds(0);
}

/** This waits for the step's timeout of 30 s. */
export async function hangRefund(page: Page): Promise<void> {
  await startNewChat(page);
  await requestRefund(page, await ask(page, 'Does the refund hang?'));
  await approve(page);
  await page.getByText('taking longer than usual').waitFor();
  await until(() => shop.count('refund') === 2);
  releaseTool();
  await finish(page, await prompted(), 'A refund that hangs is repeated, and paid once.');
  assertRefunds(1);
}

/** Needs a site that sweeps. */
export async function failRefund(page: Page): Promise<void> {
  await startNewChat(page);
  await requestRefund(page, await ask(page, 'Does the shop pay, and then fail?'));
  shop.failing = 'refund';
  await become(page, 'manager');
  await click(page, 'Approve');
  for (const user of ['manager', 'customer'] as const) {
    await become(page, user);
    await page.getByText('The refund is approved').waitFor();
    await rests(page);
  }
  assert.ok(await page.getByRole('button', { name: 'New chat' }).isDisabled());
  await until(() => shop.count('refund') > 3);
  shop.failing = undefined;
  transcript.splice(-1, 1, 'done');
  await finish(page, await prompted(), 'The sweep repeats a failed refund, which is paid once.');
  assertRefunds(1);
}
