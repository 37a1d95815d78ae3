// Clicks that come too late or twice, and a page that is offline, narrow or not signed in.
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import {
  approve,
  ask,
  assertRefunds,
  become,
  click,
  endsEarly,
  finish,
  prompted,
  read,
  refund,
  releaseTool,
  requestRefund,
  rests,
  shop,
  shows,
  startNewChat,
  transcript,
} from './script.ts';
import { openDevice } from './setup.ts';

/** A hidden page does not poll, so it goes on showing what it has now. */
async function openStaleTab(url: string): Promise<Page> {
  const tab = await openDevice(url);
  await tab.locator('[aria-busy=false] .notice').waitFor();
  await tab.evaluate(`void Object.defineProperty(document, 'hidden', { value: true, configurable: true })`);
  return tab;
}
const reveal = (tab: Page) => tab.evaluate('delete document.hidden');

export async function denyTooLate(page: Page): Promise<void> {
  await startNewChat(page);
  await requestRefund(page, await ask(page, 'Approve here, and deny there?'));
  await become(page, 'manager');
  const late = await openStaleTab(page.url());
  await approve(page);
  await click(late, 'Deny');
  await late.getByText('Waiting for the result').waitFor();
  await shows(late, 'pending');
  releaseTool();
  await finish(page, await prompted(), 'A late denial does not show a paid refund as denied.');
  await late.getByText('already decided').waitFor();
  assert.ok(!(await read(late)).includes('denied'));
  await reveal(late);
  await rests(late, 'OK');
  await click(late, 'OK');
  await rests(late);
  await late.context().close();
  assertRefunds(1);
}

export async function doubleClick(page: Page): Promise<void> {
  /** Clicks a button, and the same point again once the page has changed. */
  async function clickTwice(name: string, hasChanged: () => Promise<unknown>): Promise<void> {
    const button = page.getByRole('button', { name });
    await button.click();
    await hasChanged();
    await page.mouse.down({ clickCount: 2 });
    await page.mouse.up({ clickCount: 2 });
  }

  await startNewChat(page);
  await page.getByLabel('Message').fill('Two refunds, with double clicks?');
  transcript.push('Two refunds, with double clicks?');
  const asked = prompted();
  await clickTwice('Send', () => asked);
  (await asked).useTool('refund', refund);
  transcript.push('pending');
  await requestRefund(page, await asked);

  await become(page, 'manager');
  transcript.splice(-2, 1, 'done');
  await clickTwice('Approve', () => rests(page, 'Approve', 'Deny'));
  await click(page, 'Deny');
  transcript.splice(-1, 1, 'denied');
  await finish(
    page,
    await prompted(),
    'A double click neither stops an answer nor approves the next refund.',
  );
  assertRefunds(1);
}

export async function deleteDuringRefund(page: Page): Promise<void> {
  await startNewChat(page);
  await requestRefund(page, await ask(page, 'Is the chat deleted during its refund?'));
  page.once('dialog', (dialog) => void dialog.dismiss());
  await click(page, 'New chat');
  await click(page, 'Reload');
  await rests(page);

  const customer = await openStaleTab(page.url());
  await approve(page);
  customer.once('dialog', (dialog) => void dialog.accept());
  await Promise.all([customer.waitForRequest('**/forget'), click(customer, 'New chat')]);
  releaseTool();
  await finish(
    page,
    await prompted(),
    'New chat asks first, and keeps a refund that the customer has not seen.',
  );
  await customer.getByText('A refund has just been paid').waitFor();
  await reveal(customer);
  await rests(customer, 'OK');
  await customer.context().close();
  assert.deepEqual(shop.requests, ['refund']);
}

export async function stopOffline(page: Page): Promise<void> {
  await startNewChat(page);
  const reply = await ask(page, 'Stop while offline?');
  reply.say('So far');
  transcript.push('So far');
  await shows(page);
  await page.route('**/api/**', (route) => route.abort());
  await click(page, 'Stop');
  await page.getByText('Stop has not reached the server').waitFor();
  await page.unrouteAll();
  await endsEarly(page, 'The answer was stopped.');

  const list = await openDevice(new URL('?user=manager', page.url()).href);
  await list.getByRole('link', { name: /ada.*ended early/ }).waitFor();
  await list.context().close();
}

export async function findLinks(page: Page): Promise<void> {
  const phone = await openDevice(page.url());
  await phone.setViewportSize({ width: 360, height: 640 });
  for (const name of ['', 'Ada Lovelace', '愛']) {
    await phone.goto(new URL(`?user=${name}`, page.url()).href);
    await phone.getByRole('link', { name: 'Ada', exact: true }).click();
    await rests(phone);
  }
  const [list] = await Promise.all([
    phone.context().waitForEvent('page'),
    phone.getByRole('link', { name: 'the manager' }).click(),
  ]);
  await list.getByRole('heading', { name: 'all chats' }).waitFor();
  await phone.context().close();
  console.log("A phone has links to sign in, and to the manager's page.");
}
