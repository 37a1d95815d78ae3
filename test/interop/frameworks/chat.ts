// Drives examples/chat in Chromium through kills, deploys, reloads and Stop, each during the text and during a tool.
// The page, the stored conversation, the model's prompts and the bookings must agree.
// No clock decides: the check writes the model's replies, and holds a booking's reply back until the event has happened.
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { isDeepStrictEqual } from 'node:util';
import { until } from '@rserpool/testkit/until';
import { bookings } from '../../../examples/chat/demo/restaurants.ts';
import { startSite } from '../../../examples/chat/demo/site.ts';
import { openRecordedTab, pressBackUntilReload, untilCacheable } from './back-button.ts';
import { limitMs, startBrowser } from './browsers.ts';
import { type Completion, nextCompletion, providerUrl } from './scripted-provider.ts';

const context = await startBrowser('chromium');
for (const command of [
  'npm ci --prefix examples/chat --prefer-offline --ignore-scripts --no-audit --no-fund --loglevel=error',
  'node node_modules/typescript-native/bin/tsc -p examples/chat',
])
  execSync(command, { cwd: new URL('../../..', import.meta.url), stdio: 'inherit' });

const page = await context.newPage();
const table = { restaurant: 'Luna', time: '19:30', guests: 2 };
/** The texts and the states of tools that the page has to show. */
const transcript: string[] = [];
/** The entries of the transcript that the model must not get. */
const onlyOnPage = new Set(['stopped']);
let shown: string[] = [];
let bookingRequests = 0;
let isHolding = false;
setTimeout(() => assert.fail(`still waiting: ${JSON.stringify({ shown, transcript })}`), limitMs);

async function holdBooking(tool: string): Promise<void> {
  if (tool !== 'bookTable') return;
  bookingRequests++;
  await until(() => !isHolding);
}

const read = async (): Promise<string[]> =>
  (shown = await page.locator('article p, article small, [role=alert]').allTextContents());
const shows = (...draft: string[]): Promise<void> =>
  until(async () => isDeepStrictEqual(await read(), [...transcript, ...draft]));

/** Resolves when the button has had its effect on the page or the server. */
async function click(name: string): Promise<void> {
  await Promise.all([
    name === 'Reload' ? page.waitForEvent('load') : undefined,
    /Kill|Deploy/.test(name) ? page.waitForResponse(/kill|deploy/) : undefined,
    page.getByRole('button', { name }).click(),
  ]);
}

async function send(question: string): Promise<void> {
  await page.getByLabel('Message').fill(question);
  await click('Send');
  transcript.push(question);
}

async function ask(question: string): Promise<Completion> {
  await send(question);
  return prompted();
}

/** The model's next prompt has what the page keeps, and so no draft. */
async function prompted(): Promise<Completion> {
  const completion = await nextCompletion();
  const prompt = completion.messages
    .slice(1)
    .map(({ role, content }) =>
      role !== 'tool' ? content : content?.includes('"code":"T-') ? 'done' : 'failed',
    );
  assert.deepEqual(
    prompt.filter(Boolean),
    transcript.filter((text) => !onlyOnPage.has(text)),
  );
  return completion;
}

/** Resolves when the table is booked, but the server does not know it yet. */
async function book(completion: Completion): Promise<void> {
  bookings.clear();
  bookingRequests = 0;
  isHolding = true;
  completion.useTool('bookTable', table);
  completion.end();
  await shows('running');
  await until(() => bookingRequests === 1);
}

function releaseBooking(): void {
  isHolding = false;
  transcript.push('done');
}

async function finish(completion: Completion, text: string): Promise<void> {
  completion.say(text);
  completion.end();
  transcript.push(text);
  await rests();
  console.log(text);
}

async function endsEarly(failure: string): Promise<void> {
  onlyOnPage.add(failure);
  transcript.push(failure);
  await rests();
  console.log(failure);
}

async function rests(): Promise<void> {
  await shows();
  await page.locator('[aria-busy=false]').waitFor();
  assert.deepEqual(await read(), transcript);
  assert.equal(await page.locator('[role=status]').textContent(), '');
}

Object.assign(process.env, { MODEL: 'scripted', OPENAI_BASE_URL: providerUrl, OPENAI_API_KEY: 'none' });
await page.goto(await startSite(0, holdBooking));

for (const event of ['Kill server', 'Deploy', 'Reload']) {
  await book(await ask(`${event}: <b>is</b> <img src=x> &amp; Übergang 🚀 text?`));
  await click(event);
  await until(() => bookingRequests >= 2);
  releaseBooking();
  const interrupted = await prompted();
  interrupted.say('A draft');
  interrupted.useTool('bookTable', { ...table, restaurant: 'Only in the draft' });
  await shows('A draft', 'running');
  await click(event);
  await interrupted.closed;
  await finish(await prompted(), `${event} in a tool and in the text: the turn goes on.`);
  assert.deepEqual([bookingRequests, bookings.size], [2, 1]);
}

const stopped = await ask('Stop in the text?');
stopped.say('So far');
transcript.push('So far');
await shows();
await click('Stop');
await stopped.closed;
await rests();

for (const events of [['Stop'], ['Stop', 'Reload'], ['Stop', 'Kill server']]) {
  await book(await ask(`${events.join(' and ')} in a tool?`));
  for (const event of events) await click(event);
  releaseBooking();
  await rests();
  assert.equal(bookings.size, 1);
  console.log(`${events.join(' and ')} in a tool: the booking is kept.`);
}

const silent = await ask('Stop before the first word?');
await click('Stop');
await silent.closed;
await rests();

// The turn's first request never arrives, or the confirmation of its first step.
for (const heldRequest of [1, 2]) {
  let requests = 0;
  await page.route('**/api/**', (route) => (++requests === heldRequest ? undefined : route.continue()));
  await send(`Stop at request ${heldRequest}?`);
  await until(() => requests >= heldRequest);
  await Promise.all([page.waitForResponse(/history/), click('Stop')]);
  await rests();
  await page.unrouteAll();
}
console.log('An immediate Stop keeps the question.');

await page.route('**/api/**', (route) => route.fulfill({ status: 429 }), { times: 1 });
await send('Is the first request rejected?');
await click('Try again');
await finish(await prompted(), 'Trying again keeps the question.');

const offline = await ask('Is the page offline?');
await page.route('**/api/**', (route) => route.abort());
await click('Kill server');
await offline.closed;
await page.getByText('Reconnecting').waitFor();
await page.unrouteAll();
await finish(await prompted(), 'The page says when it reconnects.');

await book(await ask('Does the provider fail?'));
releaseBooking();
for (const status of [429, 500, 503]) (await prompted()).reject(status); // the SDK retries twice
await click('Try again');
const failing = await prompted();
failing.say('A draft');
await shows('A draft');
failing.fail('server_error');
await click('Try again');
await finish(await prompted(), "After the provider's error, the turn goes on behind its booking.");
assert.equal(bookingRequests, 1);

for (const statuses of [[400], [503, 401]]) {
  await book(await ask(`Is the booking kept after ${statuses.join(' and ')}?`));
  releaseBooking();
  for (const status of statuses) (await prompted()).reject(status);
  await endsEarly('The model rejected the request. If that happens again, start a new chat.');
}

bookings.clear();
for (const reason of ['content_filter', 'length', 'other']) {
  const incomplete = await ask(`Does a tool run after ${reason}?`);
  incomplete.useTool('bookTable', table);
  incomplete.end(reason);
  transcript.push('stopped');
  await endsEarly(`The model did not finish its reply (${reason.replace('_', '-')}).`);
  assert.equal(bookings.size, 0);
}

await send('Does the model restart forever?');
for (let start = 1; start <= 5; start++) {
  (await prompted()).say(`Draft ${start}`);
  await shows(`Draft ${start}`);
  await click('Reload');
}
transcript.push('Draft 5');
await endsEarly('The reply was interrupted too often. Please ask again.');

await book(await ask('Does a duplicated tab book again?'));
const [copy] = await Promise.all([page.waitForEvent('popup'), page.evaluate('void open(location.href)')]);
await until(() => bookingRequests >= 2);
releaseBooking();
const takenOver = await prompted();
await page.getByText('continued in another tab').waitFor();
await copy.close();
await takenOver.closed;
await click('Try again');
await finish(await prompted(), 'Two tabs share one turn.');
assert.equal(bookings.size, 1);

bookings.clear();
const several = await ask('Three tables?');
for (const input of [table, { guests: 'many' }, table]) several.useTool('bookTable', input);
several.end('stop'); // some providers say so after tool calls
transcript.push('done', 'failed', 'done');
await finish(await prompted(), 'Each valid use of a tool has its own key.');
assert.equal(bookings.size, 2);

await page.reload();
await rests();
assert.equal(await page.locator('b, img').count(), 0);
await click('New chat');
await page.locator('.welcome').waitFor();
transcript.length = 0;
await finish(await ask('Anything left?'), 'A new chat is empty.');

// Each word renders all messages again, so this is cheapest in a new chat.
const long = await ask('A long answer?');
for (let words = 0; words < 1_000; words++) long.say('word ');
transcript.push('word '.repeat(1_000));
await book(long);
await click('Reload');
releaseBooking();
await finish(await prompted(), 'A reload brings 1,000 words back.');
await page.reload();
await rests();

Object.assign(process.env, { MODEL: '', WORD_MS: '0' });
await page.goto(await startSite(0, holdBooking));
bookings.clear();
isHolding = true;
await click('Book a table');
await until(() => bookings.size === 1);
await page.locator('[data-state=running]', { hasText: 'bookTable' }).waitFor();
const before = (await read()).slice(0, -1);
await click('Kill server');
isHolding = false;
await page.locator('[aria-busy=false]').waitFor();
assert.deepEqual((await read()).slice(0, -1), [...before, 'done']);
assert.match(shown.at(-1) ?? '', /T-101.*!$/s);
assert.equal(bookings.size, 1);
console.log('The mock model books once through a kill.');

const tab = await openRecordedTab(context, page.url());
await page.close();
await tab.locator('[aria-busy=false] article p', { hasText: 'T-101' }).waitFor();
await untilCacheable(tab);
await tab.goto(new URL('style.css', tab.url()).href);
await tab.evaluate('localStorage.clear()');
const [restored, reloaded] = await pressBackUntilReload(tab);
assert.deepEqual(restored, { persisted: true, text: '' });
assert.doesNotMatch(reloaded.text, /Book a table for two.*T-101/s);
console.log('Back does not show a conversation that has been cleared.');
await context.browser()?.close();
process.exit();
