// Stop, a reload, a killed server and a deploy, at each point of a turn that looks an order up and refunds it.
import assert from 'node:assert/strict';
import { until } from '@rserpool/testkit/until';
import type { Page } from 'playwright-core';
import type { Completion } from '../scripted-provider.ts';
import {
  approve,
  ask,
  assertRefunds,
  become,
  click,
  endsEarly,
  finish,
  prompted,
  refund,
  releaseTool,
  requestRefund,
  rests,
  send,
  shop,
  shows,
  startLookup,
  startNewChat,
  stopAnswer,
  transcript,
} from './script.ts';

/** The answer goes on by itself. */
export async function interruptEverywhere(page: Page, event: string): Promise<void> {
  async function restart(completion: Completion): Promise<Completion> {
    await click(page, event);
    await completion.closed;
    return prompted();
  }
  async function repeat(tool: string): Promise<void> {
    await click(page, event);
    await until(() => shop.count(tool) >= 2);
    releaseTool();
  }

  await startNewChat(page);
  const drafted = await restart(await ask(page, `${event}: <b>is</b> <img src=x> &amp; Übergang 🚀 text?`));
  drafted.say('A draft');
  drafted.useTool('refund', { ...refund, cents: 1 });
  await shows(page, 'A draft', 'running');
  const first = await restart(drafted);
  first.say('Let me look.');
  transcript.push('Let me look.');
  await startLookup(page, first);
  await repeat('lookUpOrder');

  await requestRefund(page, await prompted());
  await click(page, event);
  await rests(page);
  await become(page, 'manager');
  await click(page, event);
  await rests(page, 'Approve', 'Deny');
  assertRefunds(0);
  await approve(page);
  // A refund goes on without its page.
  if (event === 'Reload') await click(page, event).then(releaseTool);
  else await repeat('refund');

  const last = await restart(await prompted());
  last.say('Another draft');
  await shows(page, 'Another draft');
  await finish(page, await restart(last), `${event} at each point: the refund is paid once.`);
  await click(page, event);
  await rests(page);
  assert.deepEqual([shop.count('lookUpOrder'), shop.count('refund')], [2, event === 'Reload' ? 1 : 2]);
  assertRefunds(1);
  assert.equal(await page.locator('b, img').count(), 0);
}

/** @param events what follows each Stop. The answer must not go on until the user asks for it. */
export async function stopEverywhere(page: Page, events: string[]): Promise<void> {
  async function stop(): Promise<void> {
    const requests = shop.requests.length;
    await stopAnswer(page);
    for (const event of events) {
      await click(page, event);
      await rests(page);
    }
    assert.equal(shop.requests.length, requests);
  }

  await startNewChat(page);
  const silent = await ask(page, 'Stop before the first word?');
  await stop();
  await silent.closed;

  const speaking = await ask(page, 'Stop in the text?');
  speaking.say('So far');
  transcript.push('So far');
  await shows(page);
  await stop();
  await speaking.closed;

  const looking = await ask(page, 'Stop in the lookup?');
  looking.say('This text stays.');
  transcript.push('This text stays.');
  await startLookup(page, looking);
  transcript.push('stopped');
  await stop();

  await requestRefund(page, await ask(page, 'Stop in the refund?'));
  await approve(page);
  assert.equal(await page.getByRole('button', { name: /Stop|Discard/ }).count(), 0);
  releaseTool();

  const last = await prompted();
  last.say('It is');
  transcript.push('It is');
  await shows(page);
  await stop();
  await last.closed;
  await finish(
    page,
    await ask(page, 'Is the refund known?'),
    `${['Stop', ...events].join(', ')} at each point: the refund is paid once.`,
  );
  assertRefunds(1);
}

export async function discardAndDeny(page: Page): Promise<void> {
  await startNewChat(page);
  await requestRefund(page, await ask(page, 'Deny the refund?'));
  await become(page, 'manager');
  await click(page, 'Deny');
  transcript.splice(-1, 1, 'denied');
  await finish(page, await prompted(), 'A denied refund is not paid.');
  assertRefunds(0);

  await requestRefund(page, await ask(page, 'Discard the answer after the refund?'));
  await approve(page);
  releaseTool();
  for (const status of [500, 500, 500]) (await prompted()).reject(status);
  await click(page, 'Discard');
  await endsEarly(page, 'The answer was discarded.');
  const told = await ask(page, 'Was it paid?');
  assert.match(told.messages.findLast(({ role }) => role === 'tool')?.content ?? '', /R-101/);
  await finish(page, told, 'The page and the model know the refund of a discarded answer.');
  assert.deepEqual(shop.requests, ['refund']);
  assertRefunds(1);
}

export async function stopAtOnce(page: Page): Promise<void> {
  await startNewChat(page);
  let isHeld = false;
  await page.route('**/answer', () => void (isHeld = true), { times: 1 });
  await send(page, 'Stop before the first request arrives?');
  await until(() => isHeld);
  await click(page, 'Stop');
  await rests(page, 'Continue', 'Discard');
  await click(page, 'Continue');
  await finish(page, await prompted(), 'An immediate Stop keeps the question.');
}
