// Drives examples/checkout in Chromium, and counts the charges and parcels at its mocks after each interruption.
// No clock decides: the check holds a reply back until the event has happened, and skips the queue's delays in SQL.
// An argument is the URL of a scratch database to use instead of PGlite. Its orders and jobs are deleted.
import assert from 'node:assert/strict';
import { execSync, spawnSync } from 'node:child_process';
import { createRequire } from 'node:module';
import { setFlagsFromString } from 'node:v8';
import { lacks } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import type { Page } from 'playwright-core';
import { type Service, Site } from '../../examples/checkout/demo/site.ts';
import { limitMs, startChromium } from './chromium.ts';

const example = new URL('../../examples/checkout/', import.meta.url);
const nodeCheck = spawnSync(process.execPath, ['demo/check-node.js'], { cwd: example, encoding: 'utf8' });
if (lacks(nodeCheck.status === 0 ? undefined : nodeCheck.stderr)) process.exit();
const context = await startChromium();
for (const command of [
  'npm ci --include=dev --prefer-offline --ignore-scripts --no-audit --no-fund --loglevel=error',
  'node ../../node_modules/typescript-native/bin/tsc',
])
  execSync(command, { cwd: example, stdio: 'inherit' });
setTimeout(() => assert.fail('the scenario after the last printed one hangs'), limitMs);

// Optimising PGlite's WebAssembly would cost more CPU time than it saves here.
setFlagsFromString('--liftoff-only');
// These two modules are typed here, because the project's type check runs without the example's dependencies.
const { startEmbeddedPostgres } = (await import(new URL('demo/embedded-postgres.ts', example).href)) as {
  startEmbeddedPostgres: () => Promise<string>;
};
const { Pool } = createRequire(example)('pg') as {
  Pool: new (options: object) => { query(sql: string): Promise<{ rows: unknown[] }> };
};
const databaseUrl = process.argv[2] ?? (await startEmbeddedPostgres());
const database = new Pool({ connectionString: databaseUrl });
const count = async (from: string): Promise<number> =>
  (await database.query(`SELECT 1 FROM ${from}`)).rows.length;

/** The service whose replies are held back. The server's are lost instead, once the order is committed. */
let held: Service | undefined;
const site = new Site({
  port: 0,
  databaseUrl,
  async delayReply(service) {
    if (service !== held || (await count('checkout_orders')) === 0) return;
    await until(() => service !== held);
    if (service === 'Server') throw new Error('the reply is lost');
  },
});
await site.start();
const { stripe, warehouse } = site;

async function openTab(): Promise<Page> {
  const tab = await context.newPage();
  await tab.goto(site.url);
  return tab;
}
let page = await openTab();

const shows = (text: string): Promise<void> => page.locator('#orders').getByText(text).waitFor();
const pay = (): Promise<void> => page.locator('#pay').click();

async function pressDemoButton(name: string): Promise<void> {
  await Promise.all([page.waitForResponse(/demo\/(kill|fail)/), page.getByRole('button', { name }).click()]);
}

/** Waits until no job is left to run, so that the counts are final. Retries start at once. */
function drainQueue(): Promise<void> {
  return until(async () => {
    await database.query(`UPDATE pgboss.job SET start_after = now() WHERE state = 'retry'`);
    return (
      (await count('checkout_orders')) > 0 && (await count(`pgboss.job WHERE state < 'completed'`)) === 0
    );
  });
}

async function killServer(): Promise<void> {
  await pressDemoButton('Kill server');
  await database.query(
    `UPDATE pgboss.job SET heartbeat_on = now() - interval '1 hour' WHERE state = 'active'`,
  );
}

function assertEffects(charges: number, parcels: number): void {
  assert.deepEqual(stripe.charges, Array(charges).fill(850));
  assert.deepEqual(warehouse.parcels, Array(parcels).fill(['tea']));
}

/** Starts with tea in the cart, and must end with one charge, one parcel and an empty cart. */
async function scenario(name: string, run: () => Promise<void>): Promise<void> {
  await database.query('DELETE FROM pgboss.job; DELETE FROM checkout_orders');
  stripe.charges.length = 0;
  warehouse.parcels.length = 0;
  await page.getByRole('button', { name: 'Green tea' }).click();
  await page.locator('#cart').getByText('Green tea').waitFor();
  await run();
  await page.locator('#cart').getByText('Empty').waitFor();
  await drainQueue();
  assertEffects(1, 1);
  await shows('Shipped');
  console.log(`${name}: one charge, one parcel.`);
}

await scenario('A tab closed during the charge', async () => {
  held = 'Stripe';
  await pay();
  await shows('Placed');
  await until(() => assertEffects(1, 0));
  await page.close();
  held = undefined;
  await drainQueue();
  assertEffects(1, 1);
  page = await openTab();
});

await scenario('A 503 from Stripe and from the warehouse', async () => {
  await pressDemoButton('503 from Stripe');
  await pressDemoButton('503 from the warehouse');
  await pay();
  await drainQueue();
  assert.deepEqual([stripe.failuresLeft, warehouse.failuresLeft], [0, 0]);
});

await scenario("A server killed before the step's result arrives", async () => {
  held = 'Server';
  await pay();
  await until(async () => (await count('checkout_orders')) === 1);
  await killServer();
  held = undefined;
});

await scenario('A server killed during the charge, and another during the shipment', async () => {
  held = 'Stripe';
  await pay();
  await until(() => assertEffects(1, 0));
  await killServer();
  stripe.keys.clear(); // as after an outage of more than a day
  held = 'Warehouse';
  await until(() => assertEffects(1, 1));
  await killServer();
  held = undefined;
});

await scenario('A double click', async () => {
  // Both clicks are in one task, so the page cannot disable the button between them.
  await page.evaluate(`for (const _ of [1, 2]) document.querySelector('#pay').click()`);
});

await scenario('A customer who returns to an unfinished checkout after its job was deleted', async () => {
  held = 'Server';
  await pay();
  await until(async () => (await count('checkout_orders')) === 1);
  await page.close();
  held = undefined;
  await drainQueue();
  assertEffects(1, 1);
  await database.query('DELETE FROM pgboss.job');
  stripe.keys.clear();
  warehouse.keys.clear();
  page = await openTab();
  await shows('Shipped');
  assert.equal(await count('pgboss.job'), 0);
});

await scenario('A declined card, then a valid one', async () => {
  await page.getByLabel('Card').selectOption('pm_card_chargeDeclined');
  await pay();
  await shows('declined');
  await drainQueue();
  assertEffects(0, 0);
  await page.getByRole('button', { name: 'Put back' }).click();
  await page.getByLabel('Card').selectOption('pm_card_visa');
  await pay();
});

await scenario('A job that uses up its retries, and is run again', async () => {
  warehouse.failuresLeft = Infinity;
  await pay();
  await shows('Paid');
  await until(async () => {
    await database.query(
      `UPDATE pgboss.job SET retry_limit = 0, start_after = now() WHERE name = 'orders' AND state = 'retry'`,
    );
    return (await count('checkout_orders WHERE needs_attention')) === 1;
  });
  await shows('Delayed');
  assertEffects(1, 0);
  warehouse.failuresLeft = 0;
  await database.query(`UPDATE pgboss.job SET state = 'retry', retry_limit = 12 WHERE state = 'failed'`);
});

await page.getByRole('button', { name: 'Green tea' }).click();
await page.locator('#pay:enabled').waitFor();
await page.evaluate(
  `for (const button of ['#products button', '#pay']) document.querySelector(button).click()`,
);
await page.getByText('Your cart has changed').waitFor();
assert.equal(await count('checkout_orders'), 1);
console.log('A cart that the customer has not seen is not ordered.');

await context.browser()?.close();
process.exit();
