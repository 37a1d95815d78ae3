// Failures of the network, the model's provider and the shop, and uses of the page that are not an interruption of one point.
import assert from 'node:assert/strict';
import { until } from '@rserpool/testkit/until';
import type { Page } from 'playwright-core';
import { refunds } from '../../../../examples/chat/demo/shop.ts';
import { openRecordedTab, pressBackUntilReload, untilCacheable } from '../back-button.ts';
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
  read,
  refund,
  releaseTool,
  requestRefund,
  rests,
  send,
  shop,
  shows,
  startLookup,
  startNewChat,
  transcript,
} from './script.ts';

export async function failNetwork(page: Page): Promise<void> {
  await startNewChat(page);
  await page.route('**/ask', (route) => route.fulfill({ status: 429 }), { times: 1 });
  await send(page, 'Is the first request rejected?');
  await click(page, 'Try again');
  await finish(page, await prompted(), 'Trying again keeps the question.');

  const offline = await ask(page, 'Is the page offline?');
  await page.route('**/api/**', (route) => route.abort());
  await click(page, 'Kill servers');
  await offline.closed;
  await page.getByText('Reconnecting').waitFor();
  await page.unrouteAll();
  await finish(page, await prompted(), 'The page says when it reconnects.');
}

export async function failProvider(page: Page): Promise<void> {
  async function payRefund(question: string): Promise<void> {
    await startNewChat(page);
    await requestRefund(page, await ask(page, question));
    await approve(page);
    releaseTool();
  }

  await payRefund('Does the provider fail?');
  for (const status of [429, 500, 503]) (await prompted()).reject(status); // the step is retried twice
  await click(page, 'Try again');
  const failing = await prompted();
  failing.say('A draft');
  await shows(page, 'A draft');
  failing.fail('server_error');
  await finish(page, await prompted(), "After the provider's errors, the answer resumes after its refund.");
  assert.deepEqual(shop.requests, ['refund']);

  for (const statuses of [[400], [503, 401]]) {
    await payRefund(`Is the refund remembered after ${statuses.join(' and ')}?`);
    for (const status of statuses) (await prompted()).reject(status);
    await endsEarly(page, 'The model rejected the request. If that happens again, start a new chat.');
  }

  shop.reset();
  for (const reason of ['content_filter', 'length', 'other']) {
    const incomplete = await ask(page, `Does a tool run after ${reason}?`);
    incomplete.useTool('lookUpOrder', order);
    incomplete.useTool('refund', refund);
    incomplete.end(reason);
    transcript.push('stopped', 'stopped');
    await endsEarly(page, `The model did not finish its reply (${reason.replace('_', '-')}).`);
  }
  assert.deepEqual(shop.requests, []);

  await send(page, 'Does the model restart forever?');
  for (let start = 1; start <= 5; start++) {
    (await prompted()).say(`Draft ${start}`);
    await shows(page, `Draft ${start}`);
    await click(page, 'Reload');
  }
  transcript.push('Draft 5');
  await endsEarly(page, 'The reply was interrupted too often. Please ask again.');
}

export async function useSeveralTools(page: Page): Promise<void> {
  await startNewChat(page);
  const lookups = await ask(page, 'Three orders, and three refunds?');
  // Some providers number the tool calls of each reply from zero.
  for (const [index, input] of [order, { orderId: 1 }, { orderId: 'unknown' }].entries())
    lookups.useTool('lookUpOrder', input, `call_${index}`);
  lookups.end('stop'); // some providers say so after tool calls
  transcript.push('done', 'error', 'error');
  const pair = await prompted();
  pair.useTool('refund', refund, 'call_0');
  transcript.push('pending');
  await requestRefund(page, pair, 'call_1');
  await become(page, 'manager');
  await click(page, 'Approve');
  await until(async () => (await read(page)).at(-2) !== 'pending');
  await click(page, 'Approve');
  transcript.splice(-2, 2, 'done', 'done');
  await requestRefund(page, await prompted(), 'call_0');
  await approve(page);
  releaseTool();
  await finish(
    page,
    await prompted(),
    'Each approval has its own key, although the ids of tool calls repeat.',
  );
  assertRefunds(3);
}

export async function duplicateTab(page: Page): Promise<void> {
  await startNewChat(page);
  await requestRefund(page, await ask(page, 'Does a duplicated tab pay again?'));
  await approve(page);
  const [copy] = await Promise.all([page.waitForEvent('popup'), page.evaluate('void open(location.href)')]);
  await copy.getByText('The refund is approved').waitFor();
  releaseTool();
  await finish(page, await prompted(), 'Two tabs get one refund and one answer.');
  await rests(copy);
  await copy.close();
  assertRefunds(1);
}

export async function answerAtLength(page: Page): Promise<void> {
  await startNewChat(page);
  const long = await ask(page, 'A long answer?');
  for (let words = 0; words < 1_000; words++) long.say('word ');
  transcript.push('word '.repeat(1_000));
  await startLookup(page, long);
  await click(page, 'Reload');
  releaseTool();
  await finish(page, await prompted(), 'A reload brings 1,000 words back.');
  await click(page, 'Reload');
  await rests(page);
}

/** The demo's own model words each reply anew, and draws new ids. */
export async function useMockModel(page: Page): Promise<void> {
  await startNewChat(page);
  shop.held = 'lookUpOrder';
  await click(page, 'Order 1001');
  await until(async () => shop.count('lookUpOrder') === 1 && (await read(page)).at(-1) === 'running');
  const beforeLookup = (await read(page)).slice(0, -1);
  await click(page, 'Reload');
  shop.held = 'refund';
  await page.getByText('A manager has to approve').waitFor();
  await become(page, 'manager');
  await click(page, 'Approve');
  await until(() => refunds.size === 1);
  await click(page, 'Kill servers');
  shop.held = undefined;
  await page.locator('[aria-busy=false] article p', { hasText: /R-101.*!$/ }).waitFor();
  assert.deepEqual((await read(page)).slice(0, 3), [...beforeLookup, 'done']);
  assertRefunds(1);
  console.log('The mock model refunds once through a reload and a kill.');
}

export async function talkInPieces(page: Page): Promise<void> {
  for (const questions of [
    ['I want a refund', '1002'],
    ['What was in order 1002?', 'Yes, please refund it'],
  ]) {
    await startNewChat(page);
    for (const question of questions) await send(page, question);
    await page.getByText('A manager has to approve the refund of $24.00 for order 1002').waitFor();
  }
  console.log("The mock model takes the order's number and the wish from different questions.");
}

export async function pressBackAfterClearing(page: Page): Promise<void> {
  const tab = await openRecordedTab(page.context(), page.url());
  await tab.locator('[aria-busy=false] article p', { hasText: 'R-101' }).waitFor();
  // A request in flight would keep the page out of the back/forward cache, and a hidden page makes none.
  await tab.evaluate(`void Object.defineProperty(document, 'hidden', { value: true })`);
  await startNewChat(page);
  await untilCacheable(tab);
  await tab.goto(new URL('style.css', tab.url()).href);
  const [restored, reloaded] = await pressBackUntilReload(tab);
  assert.deepEqual(restored, { persisted: true, text: '' });
  assert.doesNotMatch(reloaded.text, /on its way back/);
  console.log('Back does not show a conversation that has been cleared.');
}
