// Starts Chromium for a check in which no clock decides.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { lacks } from '@rserpool/testkit/needs';
import { chromium } from 'playwright-core';
import type { BrowserContext } from 'playwright-core';

/** Only ends what hangs. */
export const limitMs = 10 * 60_000;

/** Ends the process if Chromium is missing. An uncaught error in any page fails the check. */
export async function startChromium(): Promise<BrowserContext> {
  const executablePath = ['chromium', 'chromium-browser', 'google-chrome']
    .flatMap((name) => (process.env['PATH'] ?? '').split(delimiter).map((folder) => join(folder, name)))
    .find((path) => existsSync(path));
  if (
    lacks(executablePath === undefined ? 'not installed: chromium' : undefined) ||
    executablePath === undefined
  )
    process.exit();
  // Chromium's own watchdogs would end its processes when they get little CPU time.
  const args = [`--ipc-connection-timeout=${limitMs / 1_000}`, '--disable-gpu-watchdog'];
  const browser = await chromium.launch({ executablePath, args, timeout: 0 });
  const context = await browser.newContext();
  context.setDefaultTimeout(0);
  context.on('weberror', (error) => assert.fail(error.error()));
  return context;
}
