// A customer's and a manager's browsers. Each `openDevice` is a new one, so only PostgreSQL carries the conversation.
import assert from 'node:assert/strict';
import { until } from '@rserpool/testkit/until';
import type { Page } from 'playwright-core';
import { abandon, connect } from 'rserpool/rpc/browser';
import type { Site } from '../../../../examples/chat/demo/site.ts';
import {
  approve,
  ask,
  assertRefunds,
  click,
  finish,
  prompted,
  releaseTool,
  requestRefund,
  rests,
  shop,
  shows,
  startLookup,
  startNewChat,
  transcript,
} from './script.ts';
import { openDevice, postgres } from './setup.ts';

const close = (page: Page): Promise<void> => page.context().close();

/** @param meanwhile runs while the database is down */
async function killDatabase(meanwhile: () => unknown): Promise<void> {
  await postgres.crash();
  await meanwhile();
  await postgres.boot();
}

async function openNewChat(site: Site): Promise<Page> {
  const customer = await openDevice(site.url);
  await startNewChat(customer);
  return customer;
}

/** The manager finds the request in the list of all chats. */
async function openRequest(site: Site): Promise<Page> {
  const manager = await openDevice(`${site.url}/?user=manager`);
  await manager.getByRole('link', { name: /ada.*needs approval/ }).click();
  await rests(manager, 'Approve', 'Deny');
  return manager;
}

async function askAndLeave(site: Site, question: string): Promise<void> {
  const customer = await openNewChat(site);
  await requestRefund(customer, await ask(customer, question));
  await close(customer);
}

export async function continueElsewhere(site: Site): Promise<void> {
  const laptop = await openNewChat(site);
  await finish(laptop, await ask(laptop, 'Hello from the laptop?'), 'The laptop has begun.');
  const phone = await openDevice(site.url);
  await rests(phone);
  await finish(phone, await ask(phone, 'Hello from the phone?'), 'A second browser continues the chat.');
  await rests(laptop);

  await startLookup(phone, await ask(phone, 'Does the laptop see this?'));
  await laptop.getByText('The agent is answering').waitFor();
  releaseTool();
  await finish(phone, await prompted(), "A second browser shows the first one's answer.");
  await rests(laptop);
  await close(phone);
  await close(laptop);
}

/** Needs a site that sweeps. */
export async function sweepLostAnswer(site: Site): Promise<void> {
  const phone = await openNewChat(site);
  await startLookup(phone, await ask(phone, 'Who finishes an answer without a page and a server?'));
  await close(phone);
  await site.servers.killAll();
  await until(() => shop.count('lookUpOrder') === 2);
  releaseTool();
  await finishUnseen(site, 'The sweep finishes the answer.');
  const returned = await openDevice(site.url);
  await finish(
    returned,
    await ask(returned, 'And the next?'),
    'The next answer is no repeat of the swept one.',
  );
  await close(returned);
}

/** Ends the model's reply while no tab is open. */
async function finishUnseen(site: Site, text: string): Promise<void> {
  const reply = await prompted();
  transcript.push(text);
  reply.say(text);
  reply.end();
  const list = await openDevice(`${site.url}/?user=manager`);
  await list.getByRole('link', { name: /ada.*answered/ }).click();
  await rests(list);
  await close(list);
  console.log(text);
}

export async function approveThroughOutages(site: Site): Promise<void> {
  const killEverything = () => killDatabase(() => site.servers.killAll());
  const customer = await openNewChat(site);
  const draft = await ask(customer, 'Is one refund paid, whatever is killed?');
  draft.say('A draft');
  await shows(customer, 'A draft');
  await killEverything();
  const first = await prompted();
  await killDatabase(() => first.say('Let me look.'));
  transcript.push('Let me look.');
  await startLookup(customer, first);
  await killDatabase(releaseTool);
  await requestRefund(customer, await prompted());
  await close(customer);
  await killEverything();

  const manager = await openRequest(site);
  shop.held = 'refund';
  await killDatabase(async () => {
    await click(manager, 'Approve');
    await site.servers.killAll();
    assertRefunds(0);
  });
  transcript.pop();
  await until(() => shop.count('refund') === 1);
  await site.servers.killAll();
  await until(() => shop.count('refund') === 2);
  // The server learns that the refund is paid, and dies before it can store that.
  await killDatabase(async () => {
    releaseTool();
    await site.servers.killAll();
  });
  const last = await prompted();
  assert.equal(shop.count('refund'), 3);
  last.say('Another draft');
  await shows(manager, 'Another draft');
  await killEverything();
  await finish(manager, await prompted(), "The manager approves while the customer's tab is closed.");
  await close(manager);

  await killEverything();
  const returned = await openDevice(site.url);
  await rests(returned);
  await close(returned);
  assertRefunds(1);
  assert.equal(shop.count('refund'), 3);
  const [stored = ''] = await postgres.query("SELECT value FROM sessions WHERE name = 'chats/ada'");
  assert.match(stored, /^\{"version"/);
  assert.doesNotMatch(stored, /whatever is killed|R-101/);
}

async function startRefund(site: Site, question: string): Promise<Page> {
  await askAndLeave(site, question);
  const manager = await openRequest(site);
  await approve(manager);
  return manager;
}

export async function closeManagersTab(site: Site): Promise<void> {
  await close(await startRefund(site, 'Does the server finish the refund alone?'));
  releaseTool();
  const list = await openDevice(`${site.url}/?user=manager`);
  await list.getByRole('link', { name: /ada.*answer pending/ }).waitFor();
  await close(list);
  const customer = await openDevice(site.url);
  const reply = await prompted();
  reply.say('The answer ');
  await shows(customer, 'The answer ');
  await close(customer);
  reply.say('ends without any tab.');
  reply.end();
  transcript.push('The answer ends without any tab.');
  const returned = await openDevice(site.url);
  await rests(returned);
  await close(returned);
  assert.deepEqual(shop.requests, ['refund']);
  console.log("The refund and its answer outlive the manager's and the customer's tabs.");
}

/** Needs a site that sweeps. */
export async function sweepLostRefund(site: Site): Promise<void> {
  await close(await startRefund(site, 'Who finishes a refund without a page and a server?'));
  await killDatabase(() => site.servers.killAll());
  await until(() => shop.count('refund') === 2);
  releaseTool();
  const customer = await openDevice(site.url);
  await finish(customer, await prompted(), 'The sweep finishes what the manager has approved.');
  await close(customer);
  assertRefunds(1);
}

/** Needs a site that sweeps. */
export async function outlastPatience(site: Site): Promise<void> {
  const manager = await startRefund(site, 'Does the database stay away?');
  await killDatabase(async () => {
    releaseTool();
    await manager.getByText('taking longer than usual').waitFor();
    await manager.getByText('The database is not available').waitFor();
  });
  await click(manager, 'Reload');
  await finish(manager, await prompted(), 'After a long outage of the database, the refund is paid once.');
  await close(manager);
  assertRefunds(1);
}

export async function approveTwice(site: Site): Promise<void> {
  await askAndLeave(site, 'Do two managers pay twice?');
  const managers = [await openRequest(site), await openRequest(site)] as const;
  // Both have clicked before either decision can be stored.
  await killDatabase(() => Promise.all(managers.map((manager) => click(manager, 'Approve'))));
  transcript.splice(-1, 1, 'done');
  await finish(managers[0], await prompted(), 'Two approvals at once pay one refund.');
  await rests(managers[1]);
  await Promise.all(managers.map(close));
  assert.deepEqual(shop.requests, ['refund']);
}

/** Typed here, because the project's type check runs without the example's dependencies. */
declare class Conversation {
  history(): { parts: { approval?: { id: string } }[] }[];
  decide(decision: { id: string; approved: boolean }): void;
}

/** The server checks who may do what, whichever buttons a page shows. */
export async function rejectOthers(site: Site): Promise<void> {
  const headersOf = (user: string) => ({ headers: { authorization: `Bearer ${user}` } });
  const chatAs = (user: string) =>
    connect<typeof Conversation>(`${site.url}/api/chat`, headersOf(user)).session({ id: 'ada' });
  await askAndLeave(site, 'May I approve my own refund?');
  const id = (await chatAs('ada').history()).at(-1)?.parts.at(-1)?.approval?.id ?? assert.fail('no request');
  await assert.rejects(chatAs('ada').decide({ id, approved: true }), { code: 'forbidden' });
  await assert.rejects(chatAs('bob').history(), { code: 'forbidden' });
  await assert.rejects(chatAs('').history(), { code: 'signed-out' });
  const inbox = connect<{ customers(): string[] }>(`${site.url}/api/inbox`, headersOf('ada'));
  await assert.rejects(inbox.customers(), { code: 'forbidden' });
  const manager = await openRequest(site);
  assertRefunds(0);
  await approve(manager);
  for (const user of ['ada', 'manager'])
    await assert.rejects(abandon(chatAs(user)), { code: 'access-denied' });
  releaseTool();
  await finish(manager, await prompted(), 'Only a manager decides, and no page abandons a refund.');
  await close(manager);
  assert.deepEqual(shop.requests, ['refund']);
}
