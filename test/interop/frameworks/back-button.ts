// Presses Back, and finds out what that shows. Playwright loses a page that comes from the back/forward cache,
// so the tab records its own text in localStorage, where another tab reads it.
import { until } from '@rserpool/testkit/until';
import type { BrowserContext, Page } from 'playwright-core';

interface Shown {
  /** Whether the page came from the back/forward cache. */
  readonly persisted: boolean;
  /** The visible text, after the page's own `pageshow` listeners have run. */
  readonly text: string;
}

const recorder = `addEventListener('load', () => addEventListener('pageshow', ({ persisted }) => {
  const shown = JSON.parse(localStorage.getItem('shown') ?? '[]');
  localStorage.setItem('shown', JSON.stringify([...shown, { persisted, text: document.body.innerText.trim() }]));
}))`;

// The examples' demo panels poll their site, and Firefox does not cache a page that is left with a request in flight.
const demoPollBlocker = `{
  const originalFetch = fetch;
  globalThis.fetch = (resource, options) =>
    String(resource).startsWith('/demo/') ? new Promise(() => {}) : originalFetch(resource, options);
}`;

/** Opens a tab for `pressBackUntilReload`. Its demo panel, if it has one, sends no requests. */
export async function openRecordedTab(context: BrowserContext, url: string): Promise<Page> {
  const tab = await context.newPage();
  await tab.addInitScript(recorder);
  await tab.addInitScript(demoPollBlocker);
  await tab.goto(url);
  return tab;
}

/** A call holds a Web Lock for a while, which keeps its page out of the back/forward cache. */
export function untilCacheable(tab: Page): Promise<void> {
  return until(() => tab.evaluate<boolean>('navigator.locks.query().then(({ held }) => held.length === 0)'));
}

/** Returns the page that Back shows, and the one that replaces it. It closes the tab. */
export async function pressBackUntilReload(tab: Page): Promise<[Shown, Shown]> {
  await tab.evaluate(`localStorage.removeItem('shown')`);
  const reader = await tab.context().newPage();
  await reader.goto(tab.url());
  await until(() => reader.evaluate<boolean>(`localStorage.getItem('shown') === null`));
  await tab.bringToFront();
  await tab.evaluate('void setTimeout(() => history.back())');
  let shown: Shown[] = [];
  await until(async () => {
    shown = await reader.evaluate(`JSON.parse(localStorage.getItem('shown') ?? '[]')`);
    if (shown.length < 2) throw new Error(`Back has shown only ${JSON.stringify(shown)}`);
  });
  await Promise.all([tab.close(), reader.close()]);
  return shown as [Shown, Shown];
}
