// Drives a chat with steps in Chromium behind nginx, through killed servers and gateways, a deploy and a reload. Text, history and bill must agree.
// Then the same browser runs the recipe of docs/tools/http-gateway.md.
// No clock decides: billing books a word in the middle of each answer, and holds its reply back until the event has happened.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import type { Page } from 'playwright-core';
import type { ServerHook } from 'rserpool/rpc';
import { checkBrowserRecipe } from '../browser-recipe.ts';
import { limitMs, startBrowser } from '../browsers.ts';
import { startSite } from './site.ts';

const wordsPerAnswer = 40;
/** Of an answer, these have arrived when the event comes. */
const wordsBefore = 15;
if (lacks(missingProgram('nginx'))) process.exit();
const context = await startBrowser('chromium');

let awaited = 'the start';
setTimeout(() => assert.fail(`still waiting for ${awaited}`), limitMs);

/** How often each charge has come, by its key. */
const charges = new Map<string, number>();
/** While billing has this many charges, it replies to none. */
let heldAt = Infinity;
const hold: ServerHook = async (call, next) => {
  const result = await next();
  if (call.method !== 'charge') return result;
  charges.set(call.key, (charges.get(call.key) ?? 0) + 1);
  while (charges.size >= heldAt && !call.signal.aborted) await sleep(20);
  return result;
};

const site = await startSite([hold]);
const page = await context.newPage();
const questions: string[] = [];
/** As they have appeared word by word. */
const answers: string[] = [];

const wordsIn = (text = ''): number => text.match(/\S+/g)?.length ?? 0;
const answersOf = (tab: Page): Promise<string[]> => tab.locator('dd').allTextContents();
const statusOf = (tab: Page): Promise<string | null> => tab.locator('[role=status]').textContent();

async function until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  awaited = what;
  while (!(await holds())) {
    assert.equal(await page.locator('[role=alert]').textContent(), '', `while waiting for ${what}`);
    await sleep(50);
  }
}

/** Resolves when the page reads the chat's answers. */
async function load(tab: Page, navigate: () => Promise<unknown>): Promise<void> {
  awaited = 'the page';
  await Promise.all([tab.waitForResponse('**/answer'), navigate()]);
}

async function ask(tab: Page, question: string): Promise<void> {
  questions.push(question);
  await tab.getByLabel('Question').fill(question);
  await tab.getByLabel('Question').press('Enter');
}

function hasHeldChargeComeAgain(): boolean {
  return ([...charges.values()][answers.length * wordsPerAnswer + wordsBefore] ?? 0) > 1;
}

/** Lets the open answer grow to this length. Its next word is then paid for, but not in the journal. @returns its text */
async function holdAfter(words: number): Promise<string> {
  let text = '';
  heldAt = answers.length * wordsPerAnswer + words + 1;
  await until(`charge ${heldAt}`, () => charges.size >= heldAt);
  await until(
    `${words} words`,
    async () => wordsIn((text = (await answersOf(page))[answers.length] ?? '')) >= words,
  );
  assert.equal(wordsIn(text), words);
  return text;
}

/** Lets all answers end. @param start what the open one has to begin with */
async function finish(event: string, start: string): Promise<void> {
  heldAt = Infinity;
  await until(
    'the last answer',
    async () => (await answersOf(page))[questions.length - 1]?.endsWith('.') === true,
  );
  const shown = await answersOf(page);
  assert.deepEqual(shown.slice(0, answers.length), answers);
  assert.ok(shown[answers.length]?.startsWith(`${start} `), `the answer does not continue '${start}'`);
  answers.push(...shown.slice(answers.length));
  await agrees(page);
  console.log(
    `${event} after word ${wordsBefore} of ${wordsPerAnswer}: ${wordsIn(answers.join(' '))} words, ${charges.size} charges`,
  );
}

async function agrees(tab: Page): Promise<void> {
  const words = questions.length * wordsPerAnswer;
  await until('the bill', async () => (await statusOf(tab))?.startsWith('Your bill') === true);
  assert.deepEqual(await tab.locator('dt').allTextContents(), questions);
  assert.deepEqual(await answersOf(tab), answers);
  assert.equal(wordsIn(answers.join(' ')), words);
  assert.equal(charges.size, words);
  assert.equal(await statusOf(tab), `Your bill: ${words} cents, one for each word.`);
}

await load(page, () => page.goto(site.url));

for (const [event, question, version, signal] of [
  ['kill -9', '<b>Is</b> this <img src=x> &amp; that text?', 1, 'SIGKILL'],
  ['deploy', 'Was geschieht beim Übergang? 🚀', 2, 'SIGTERM'],
] as const) {
  heldAt = 0;
  await ask(page, question);
  const start = await holdAfter(wordsBefore);
  const status = await statusOf(page);
  assert.equal(await page.locator('h1').textContent(), 'Chat');
  awaited = `the ${event}`;
  const { oldPid, newPid } = await site.replaceServer(version, signal);
  assert.equal(status, `Process ${oldPid} is writing.`);
  heldAt += 5;
  await until('the next server', async () => (await statusOf(page)) === `Process ${newPid} is writing.`);
  assert.ok(hasHeldChargeComeAgain(), 'the held charge has not come again');
  await finish(event, start);
}

for (const [event, question, happen] of [
  ['killed gateways', 'And without a gateway?', () => site.killGateways()],
  ['reload', 'And after a reload?', () => load(page, () => page.reload())],
] as const) {
  heldAt = 0;
  await ask(page, question);
  const start = await holdAfter(wordsBefore);
  awaited = `the ${event}`;
  await happen();
  await until('the held charge to come again', hasHeldChargeComeAgain);
  await finish(event, start);
}

// A new page has only the history, which version 2 has given the title of a question to version 1.
await load(page, () => page.reload());
await agrees(page);
assert.equal(await page.locator('h1').textContent(), '<b>Is</b> this <img src=x>');
assert.equal(await page.locator('b, img').count(), 0);
console.log('text, history and bill agree');
awaited = 'the recipe of docs/tools/http-gateway.md';
await checkBrowserRecipe(await context.newPage());
console.log('the recipe of docs/tools/http-gateway.md works');
await context.browser()?.close();
process.exit();
