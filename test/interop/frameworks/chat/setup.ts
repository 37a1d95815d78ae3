// Installs the example, and starts Chromium and a PostgreSQL for it.
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { lacks } from '@rserpool/testkit/needs';
import { missingPostgres, Postgres } from '@rserpool/testkit/postgres';
import type { Page } from 'playwright-core';
import { type Site, startSite } from '../../../../examples/chat/demo/site.ts';
import { limitMs, startBrowser } from '../browsers.ts';
import { providerUrl } from '../scripted-provider.ts';
import { shop } from './script.ts';

export const root = new URL('../../../..', import.meta.url);

if (lacks(missingPostgres())) process.exit();
export const browser = (await startBrowser('chromium')).browser() ?? assert.fail('Chromium has gone');
for (const command of [
  'npm ci --include=dev --prefix examples/chat --prefer-offline --ignore-scripts --no-audit --no-fund --loglevel=error',
  'node node_modules/typescript-native/bin/tsc -p examples/chat',
])
  execSync(command, { cwd: root, stdio: 'inherit' });
setTimeout(() => assert.fail('the scenario after the last printed one hangs'), 2 * limitMs);

export const postgres = await Postgres.start();
await postgres.query(readFileSync(new URL('examples/chat/server/schema.sql', root), 'utf8'));
process.env['RSERPOOL_KEY'] = randomBytes(32).toString('hex');

const models = {
  scripted: { MODEL: 'scripted', OPENAI_BASE_URL: providerUrl, OPENAI_API_KEY: 'none' },
  mock: { MODEL: '' },
};

/** All sites share the database. A sweep would race with a scenario's own clicks, so by default none comes in time. */
export function startSiteWith(
  model: keyof typeof models,
  { wordMs = 0, sweepMs = 2 * limitMs } = {},
): Promise<Site> {
  Object.assign(process.env, models[model], { WORD_MS: String(wordMs), SWEEP_MS: String(sweepMs) });
  return startSite({ port: 0, databaseUrl: postgres.url, delayReply: shop.delayReply });
}

/** Opens a tab that shares no storage and no connection with any other. */
export async function openDevice(url: string): Promise<Page> {
  const page = await (await browser.newContext()).newPage();
  page.context().setDefaultTimeout(0);
  page.context().on('weberror', (error) => assert.fail(error.error()));
  await page.goto(url);
  return page;
}

export async function end(): Promise<never> {
  await browser.close();
  await postgres.stop();
  process.exit();
}
