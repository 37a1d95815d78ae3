// Drives the page of examples/react in Chromium and Firefox, and counts the charges and parcels at its providers.
// No clock decides: the payment provider holds its reply back until the event has happened.
import assert from 'node:assert/strict';
import { until } from '@rserpool/testkit/until';
import type { Page } from 'playwright-core';
import { openRecordedTab, pressBackUntilReload, untilCacheable } from './back-button.ts';
import { limitMs, repeatInEachBrowser, startBrowser } from './browsers.ts';
import { build, deploy, payments, proxy, siteUrl, warehouse } from './react-site.ts';

const context = await startBrowser(repeatInEachBrowser());
setTimeout(() => assert.fail('the scenario after the last printed one hangs'), limitMs);
// React reports a hydration mismatch and other mistakes on the console.
context.on('console', (message) => {
  if (message.type() === 'error') assert.match(message.text(), /^Failed to load resource/);
});
let serverDaysAhead = 0;
const realNow = Date.now;
Date.now = () => realNow() + serverDaysAhead * 24 * 3_600_000;
build();
await deploy('a');

const page = await context.newPage();
const click = (name: string, tab = page): Promise<void> => tab.getByRole('button', { name }).click();
const shows = (text: string, tab = page): Promise<void> =>
  tab.locator('[aria-busy=false]', { hasText: text }).waitFor();
const storedNames = (): Promise<string[]> => page.evaluate('Object.keys(localStorage)');
const chargedOrder = (): string => `Order ${String([...payments.orders.values()][0]?.orderId)}`;

async function signIn(user: string): Promise<void> {
  await context.addCookies([{ name: 'user', value: user, url: siteUrl }]);
  await page.goto(siteUrl);
}

async function signOut(tab = page): Promise<void> {
  await click('Sign out', tab);
  await tab.waitForURL('**/login');
}

async function openTab(): Promise<Page> {
  const tab = await context.newPage();
  await tab.goto(siteUrl);
  return tab;
}

/** Resolves when the card is charged, but the server does not know it yet. */
async function startPayment(): Promise<void> {
  payments.isHolding = true;
  await click('Pay €8.50');
  await until(() => payments.orders.size === 1);
}

async function deployTeaPrice(cents: number): Promise<void> {
  build((code) => code.replace('tea: 850', `tea: ${cents}`));
  await deploy('a');
}

async function leaveDuringPayment(): Promise<void> {
  await startPayment();
  await page.goto(`${siteUrl}/elsewhere`);
  payments.isHolding = false;
}

/** Starts with tea in Alice's cart, and must end with one charge and an empty cart. */
async function scenario(name: string, parcels: 0 | 1, run: () => Promise<void>): Promise<void> {
  payments.orders.clear();
  warehouse.orders.clear();
  await click('Add tea');
  await shows('Pay €8.50');
  await run();
  await shows('Your cart is empty');
  if (parcels === 1) await shows(`${chargedOrder()} is on its way`);
  const charges = [...payments.orders.values()];
  assert.deepEqual(
    charges.map(({ user, cents }) => [user, cents]),
    [['alice', 850]],
  );
  assert.deepEqual([...warehouse.orders.values()], charges.slice(0, parcels));
  assert.deepEqual(await page.getByRole('alert').allTextContents(), []);
  console.log(`${name}: one charge, ${parcels === 1 ? 'one' : 'no'} parcel.`);
}

// Playwright cannot read a request's body in Firefox.
await page.addInitScript(`{
  const send = fetch;
  globalThis.viewCalls = new Set();
  globalThis.fetch = (url, request) => {
    if (String(url).endsWith('/view')) viewCalls.add(JSON.parse(request.body).id);
    return send(url, request);
  };
}`);
await signIn('alice');
await shows('Your cart is empty');
await until(() => page.evaluate<boolean>('viewCalls.size === 2'));
const html = await (await fetch(siteUrl, { headers: { cookie: 'user=alice' } })).text();
assert.match(html, /<h1>Cart of .*alice<\/h1>.*One moment/);
console.log('The server renders the page, and StrictMode runs its effect twice.');

await scenario('A reload during the payment', 1, async () => {
  await startPayment();
  const { requests } = payments;
  await page.reload();
  await until(() => payments.requests > requests);
  payments.isHolding = false;
});

await scenario('Two tabs that reload during the payment', 1, async () => {
  await startPayment();
  const tab = await openTab();
  await Promise.all([page.reload(), tab.reload()]);
  payments.isHolding = false;
  await shows(`${chargedOrder()} is on its way`, tab);
  await tab.close();
});

await scenario('Two tabs that both pay', 1, async () => {
  const tab = await openTab();
  await shows('Pay €8.50', tab);
  await startPayment();
  await click('Pay', tab);
  payments.isHolding = false;
  await shows('Your cart has changed', tab);
  await tab.close();
});

await scenario('A card that is declined after a reload, then a valid one', 1, async () => {
  payments.status = 402;
  payments.isHolding = true;
  const { requests } = payments;
  await click('Pay');
  await until(() => payments.requests > requests);
  await page.reload();
  payments.isHolding = false;
  await shows('Your card was declined');
  payments.status = 200;
  await click('Pay');
});

await scenario('A price that changes before the payment', 1, async () => {
  await deployTeaPrice(900);
  await click('Pay €8.50');
  await shows('The price has changed');
  await deployTeaPrice(850);
  await click('Pay €9.00');
  await shows('Pay €8.50');
  assert.equal(payments.orders.size, 0);
  await click('Pay €8.50');
});

await scenario('A price that changes during the payment', 1, async () => {
  await leaveDuringPayment();
  await deployTeaPrice(900);
  await page.goto(siteUrl);
  await shows('is on its way');
  await deployTeaPrice(850);
});

for (const [code, loginStatus] of [['wrong-owner'], ['redirected', 302], ['http-401', 401]] as const) {
  await scenario(`A login that expires during the payment (${code})`, 1, async () => {
    await startPayment();
    proxy.loginStatus = loginStatus;
    await context.clearCookies();
    if (code === 'wrong-owner') await deploy('a'); // only a new run checks the login again
    payments.isHolding = false;
    await shows('Sign in as alice');
    await shows(`${chargedOrder()} may be paid`);
    assert.equal(warehouse.orders.size, 0);
    proxy.loginStatus = undefined;
    await signIn('alice');
  });
}

await scenario('A logout with a paid order, and another user in between', 1, async () => {
  warehouse.status = 503;
  await click('Pay');
  await shows('may be paid');
  warehouse.status = 200;
  const warned = page.waitForEvent('dialog').then(async (dialog) => {
    assert.match(dialog.message(), /continues when you sign in/);
    await dialog.accept();
  });
  await Promise.all([warned, signOut()]);
  await signIn('bob');
  await shows('Your cart is empty');
  await signOut();
  assert.equal(warehouse.orders.size, 0);
  await signIn('alice');
});

await scenario('A wrong state key that is rolled back', 1, async () => {
  await leaveDuringPayment();
  await deploy('b');
  await page.goto(siteUrl);
  await shows('We cannot continue');
  await deploy('a');
  await click('Check again');
});

for (const [code, days] of Object.entries({
  'state-refused': 0,
  'token-expired': 31,
  'reconciliation-required': 2,
})) {
  await scenario(`An order that the customer gives up after ${code}`, 0, async () => {
    await leaveDuringPayment();
    if (code === 'state-refused') await deploy('c');
    serverDaysAhead += days;
    await page.goto(siteUrl);
    await shows('Send us the order number');
    await shows(`${chargedOrder()} may be paid`);
    await click('Start a new cart');
  });
}

await scenario('An expired cart that two tabs replace', 1, async () => {
  serverDaysAhead += 31;
  const tab = await openTab();
  await shows('We cannot continue', tab);
  await click('Add a cup');
  await click('Start a new cart');
  await click('Add tea');
  await leaveDuringPayment();
  await click('Start a new cart', tab);
  await shows('is on its way', tab);
  await tab.close();
  await page.goto(siteUrl);
});

payments.orders.clear();
warehouse.orders.clear();
await click('Add tea');
await startPayment();
await click('Sign out');
payments.isHolding = false;
await page.waitForURL('**/login');
assert.deepEqual([payments.orders.size, warehouse.orders.size, await storedNames()], [1, 1, []]);
console.log('A logout waits for the payment, and empties the storage.');

await signIn('alice');
const oldTab = await openTab();
await shows('Your cart is empty', oldTab);
await signOut();
await signIn('bob');
await click('Add tea', oldTab);
await click('Pay €8.50', oldTab);
await shows('Sign in as alice', oldTab);
assert.equal(payments.orders.size, 1);
await signIn('alice');
await shows('Pay €8.50');
console.log("The previous user's tab neither charges the next user nor gives the cart away.");

// Each new cart has had one change, like the one that the old tab shows. The last also has the same price.
await signOut();
await signIn('alice');
await click('Add tea');
await shows('Pay €8.50');
await oldTab.reload();
await shows('Pay €8.50', oldTab);
await signOut();
await deployTeaPrice(1_200);
await signIn('alice');
await click('Add a cup');
await shows('Pay €12.00');
await click('Pay €8.50', oldTab);
await shows('Your cart has changed', oldTab);
await signOut();
await signIn('alice');
await click('Add tea');
await shows('Pay €12.00');
await click('Pay €12.00', oldTab);
await shows('Your cart has changed', oldTab);
assert.equal(payments.orders.size, 1);
await oldTab.close();
console.log('A tab from before a logout pays neither another price nor other items.');

await page.goto(`${siteUrl}/elsewhere`);
for (const persisted of [true, false]) {
  await context.addCookies([{ name: 'user', value: 'alice', url: siteUrl }]);
  const tab = await openRecordedTab(context, siteUrl);
  await click('Add a cup', tab);
  await shows('cup', tab);
  if (persisted) await untilCacheable(tab);
  else await tab.evaluate(`void navigator.locks.request('uncacheable', () => new Promise(() => {}))`);
  await signOut(tab);
  // A cached page is evicted when another page wants its lock.
  if (!persisted) await tab.evaluate(`navigator.locks.request('uncacheable', () => {})`);
  assert.deepEqual(await pressBackUntilReload(tab), [
    { persisted, text: '' },
    { persisted: false, text: 'Login' },
  ]);
  console.log(`After a logout, Back shows nothing from the ${persisted ? 'back/forward' : 'HTTP'} cache.`);
}

await context.browser()?.close();
process.exit();
