// Starts Chromium or Firefox for a check in which no clock decides.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { lacks } from '@rserpool/testkit/needs';
import { chromium, firefox } from 'playwright-core';
import type { Browser, BrowserContext } from 'playwright-core';

/** Only ends what hangs. */
export const limitMs = 10 * 60_000;

const programNames = {
  chromium: ['chromium', 'chromium-browser', 'google-chrome'],
  firefox: ['firefox-esr', 'firefox'],
};
export type BrowserName = keyof typeof programNames;
export const browserNames = Object.keys(programNames) as BrowserName[];

function pathOf(name: BrowserName): string | undefined {
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  return programNames[name]
    .flatMap((program) => folders.map((folder) => join(folder, program)))
    .find((path) => existsSync(path));
}

/** A reason for `lacks` if the browser is not on the PATH. */
export function missingBrowser(name: BrowserName): string | undefined {
  return pathOf(name) === undefined ? `not installed: ${name}` : undefined;
}

/** Launches the installed browser, with its back/forward cache enabled. */
export function launchBrowser(name: BrowserName): Promise<Browser> {
  const executablePath = pathOf(name) ?? assert.fail(missingBrowser(name));
  if (name === 'firefox') return launchFirefox(executablePath);
  return chromium.launch({
    executablePath,
    // Chromium's own watchdogs would end its processes when they get little CPU time.
    args: [`--ipc-connection-timeout=${limitMs / 1_000}`, '--disable-gpu-watchdog'],
    ignoreDefaultArgs: ['--disable-back-forward-cache'],
    timeout: 0,
  });
}

interface PlaywrightInternals {
  _connection: { toImpl(browser: Browser): { _browserSession: BidiSession } };
}

interface BidiSession {
  send: (method: string, params: unknown) => Promise<unknown>;
}

async function launchFirefox(executablePath: string): Promise<Browser> {
  // This channel drives an unpatched Firefox, through WebDriver BiDi.
  const browser = await firefox.launch({ executablePath, channel: 'moz-firefox', timeout: 0 });
  // Playwright 1.66 sets each context's colour scheme with a command that Firefox 153 lacks, and has no option to omit it.
  const session = (browser as unknown as PlaywrightInternals)._connection.toImpl(browser)._browserSession;
  const send = session.send.bind(session);
  session.send = (method, params) =>
    method === 'emulation.setMediaFeaturesOverride' ? Promise.resolve({}) : send(method, params);
  return browser;
}

/** For scripts: ends the process if the browser is missing. An uncaught error in any page fails the check. */
export async function startBrowser(name: BrowserName): Promise<BrowserContext> {
  if (lacks(missingBrowser(name))) process.exit();
  const context = await (await launchBrowser(name)).newContext();
  context.setDefaultTimeout(0);
  context.on('weberror', (error) => assert.fail(error.error()));
  return context;
}

/**
 * Returns the browser that the variable TEST_BROWSER names.
 * Without that variable, it runs this script again for each browser, and ends the process.
 */
export function repeatInEachBrowser(): BrowserName {
  const wanted = process.env['TEST_BROWSER'];
  if (wanted !== undefined)
    return (
      browserNames.find((name) => name === wanted) ??
      assert.fail(`TEST_BROWSER must be ${browserNames.join(' or ')}, but is '${wanted}'.`)
    );
  for (const name of browserNames) {
    console.log(`In ${name}:`);
    const { status } = spawnSync(process.execPath, [...process.execArgv, ...process.argv.slice(1)], {
      env: { ...process.env, TEST_BROWSER: name },
      stdio: 'inherit',
    });
    if (status !== 0) process.exit(status ?? 1);
  }
  process.exit();
}
