// Plays the model and holds back the shop's replies, and knows what the page and the model's prompts must then contain.
// No clock decides: an event happens while a reply is open.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { until } from '@rserpool/testkit/until';
import type { Page } from 'playwright-core';
import { refunds } from '../../../../examples/chat/demo/shop.ts';
import { type Completion, nextCompletion } from '../scripted-provider.ts';

export const order = { orderId: '1001' };
export const refund = { ...order, cents: 4_900 };
/** The texts and the states of tools that a page has to show. */
export const transcript: string[] = [];
/** The entries of the transcript that the model must not get. */
const onlyOnPage = new Set(['stopped']);

export const shop = {
  /** The tool whose replies are held back, after its effect. */
  held: undefined as string | undefined,
  /** The tool whose requests get status 500, after its effect. */
  failing: undefined as string | undefined,
  /** How long each reply takes at least. */
  replyMs: 0,
  requests: [] as string[],
  count: (tool: string): number => shop.requests.filter((name) => name === tool).length,
  delayReply: async (tool: string): Promise<void> => {
    shop.requests.push(tool);
    await sleep(shop.replyMs);
    await until(() => shop.held !== tool);
    if (shop.failing === tool) throw new Error('failed on purpose');
  },
  reset(): void {
    shop.requests = [];
    refunds.clear();
  },
};

export const read = (page: Page): Promise<string[]> =>
  page.locator('article p, article small').allTextContents();

export function shows(page: Page, ...draft: string[]): Promise<void> {
  return until(async () => assert.deepEqual(await read(page), [...transcript, ...draft]));
}

/** Resolves when no answer is running, and the page offers exactly these buttons. */
export async function rests(page: Page, ...buttons: string[]): Promise<void> {
  await until(async () => {
    assert.deepEqual(await read(page), transcript);
    assert.deepEqual(await page.locator('.notice button').allTextContents(), buttons);
    assert.equal(await page.locator('[role=status]').textContent(), '');
    return page.locator('[aria-busy=false]').isVisible();
  });
}

/** Resolves when the button has had its effect on the page or the server. */
export async function click(page: Page, name: string): Promise<void> {
  await Promise.all([
    name === 'Reload' ? page.waitForEvent('load') : undefined,
    /Kill|Deploy/.test(name) ? page.waitForResponse(/kill|deploy/) : undefined,
    page.getByRole('button', { name }).click(),
  ]);
}

const addresses = { customer: '?user=ada', manager: '?user=manager&customer=ada' };

/** Opens the conversation as this user, unless the tab shows that already. */
export async function become(page: Page, user: keyof typeof addresses): Promise<void> {
  const url = new URL(addresses[user], page.url()).href;
  if (page.url() !== url) await page.goto(url);
}

export async function startNewChat(page: Page): Promise<void> {
  await become(page, 'customer');
  page.once('dialog', (dialog) => void dialog.accept());
  await click(page, 'New chat');
  await page.locator('.welcome').waitFor();
  transcript.length = 0;
  shop.reset();
}

export async function send(page: Page, question: string): Promise<void> {
  await become(page, 'customer');
  await page.getByLabel('Message').fill(question);
  await click(page, 'Send');
  transcript.push(question);
}

export async function ask(page: Page, question: string): Promise<Completion> {
  await send(page, question);
  return prompted();
}

/** The model's next prompt has what the page keeps, and so no draft. */
export async function prompted(): Promise<Completion> {
  const completion = await nextCompletion();
  const prompt = completion.messages
    .slice(1)
    .map(({ role, content }) => (role === 'tool' ? stateOfResult(content ?? '') : content));
  assert.deepEqual(
    prompt.filter(Boolean),
    transcript.filter((text) => !onlyOnPage.has(text)),
  );
  return completion;
}

function stateOfResult(content: string): string {
  if (content.includes('denied')) return 'denied';
  return /Cents|refundId/.test(content) ? 'done' : 'error';
}

/** Resolves when the shop has got the lookup, and holds its reply back. */
export async function startLookup(page: Page, completion: Completion): Promise<void> {
  const earlier = shop.count('lookUpOrder');
  shop.held = 'lookUpOrder';
  completion.useTool('lookUpOrder', order);
  completion.end();
  await shows(page, 'running');
  await until(() => shop.count('lookUpOrder') > earlier);
}

export async function requestRefund(page: Page, completion: Completion, id?: string): Promise<void> {
  completion.useTool('refund', refund, id);
  completion.end();
  transcript.push('pending');
  await shows(page);
  await page.locator('[aria-busy=false]').waitFor();
}

/** Resolves when the refund is paid, but no server knows it yet. */
export async function approve(page: Page): Promise<void> {
  const earlier = shop.count('refund');
  shop.held = 'refund';
  await become(page, 'manager');
  await click(page, 'Approve');
  transcript.pop();
  await shows(page, 'pending');
  await until(() => shop.count('refund') > earlier);
}

export function releaseTool(): void {
  shop.held = undefined;
  transcript.push('done');
}

export async function finish(page: Page, completion: Completion, text: string): Promise<void> {
  completion.say(text);
  completion.end();
  transcript.push(text);
  await rests(page);
  console.log(text);
}

export async function endsEarly(page: Page, failure: string): Promise<void> {
  onlyOnPage.add(failure);
  transcript.push(failure);
  await rests(page);
  console.log(failure);
}

export async function stopAnswer(page: Page): Promise<void> {
  await click(page, 'Stop');
  await endsEarly(page, 'The answer was stopped.');
}

/** The shop's own record, which does not depend on what the agent believes. */
export function assertRefunds(count: number): void {
  const paid = [...refunds.values()];
  assert.equal(paid.length, count);
  assert.ok(paid.every(({ orderId, cents }) => isDeepStrictEqual({ orderId, cents }, refund)));
}
