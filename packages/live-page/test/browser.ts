import { lacks } from '@rserpool/testkit/needs';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished } from 'vitest';
import {
  type BrowserName,
  browserNames,
  launchBrowser,
  missingBrowser,
} from '../../../test/interop/frameworks/browsers.ts';

export const laptop = { width: 1280, height: 800 };
export const phone = { width: 390, height: 700 };
/** Only ends what hangs. */
export const patient = { timeout: 60_000 };

/** Opens a page for one test, which fails if the page throws an error. */
type Open = (url: string, viewport?: typeof laptop) => Promise<Page>;

/** Repeats tests in real browsers. */
export function describeInBrowsers(
  title: string,
  defineTests: (open: Open) => void,
  names: readonly BrowserName[] = browserNames,
): void {
  for (const name of names)
    describe.skipIf(lacks(missingBrowser(name)))(`${title}, in ${name}`, () => {
      let browser: Browser;
      beforeAll(async () => {
        browser = await launchBrowser(name);
      });
      afterAll(() => browser.close());
      defineTests(async (url, viewport = laptop) => {
        const context = await browser.newContext({ viewport });
        context.setDefaultTimeout(patient.timeout);
        const errors: string[] = [];
        context.on('weberror', (error) => errors.push(error.error().message));
        onTestFinished(async () => {
          await context.close();
          expect(errors).toEqual([]);
        });
        const page = await context.newPage();
        await page.goto(url);
        return page;
      });
    });
}

/** Polls the text of the element that a selector finds. */
export function expectText(page: Page, selector: string): ReturnType<typeof expect.poll<string | null>> {
  return expect.poll(() => page.locator(selector).textContent(), patient);
}

/** The header's values, by their labels. */
export async function totalsOf(page: Page): Promise<Record<string, string>> {
  const pairs = await page.evaluate<[string, string][]>(
    `Array.from(document.querySelectorAll('.totals div'), ({ children }) => [children[0].textContent, children[1].textContent])`,
  );
  return Object.fromEntries(pairs);
}

/** Whether each element that the selector finds is wholly on the screen. */
export function areOnScreen(page: Page, selector: string): Promise<boolean[]> {
  return page.evaluate<
    boolean[]
  >(`Array.from(document.querySelectorAll(${JSON.stringify(selector)}), (element) => {
    const { left, top, right, bottom } = element.getBoundingClientRect();
    return left >= 0 && top >= 0 && right <= innerWidth && bottom <= innerHeight;
  })`);
}
