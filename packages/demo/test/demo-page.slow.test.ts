// The demo's page with its real processes.
import { CliProcess, endAll } from '@rserpool/testkit/cli-process';
import type { Page } from 'playwright-core';
import { afterEach, expect, test } from 'vitest';
import { ExitCode } from '../../cli/src/exit-code.ts';
import {
  areOnScreen,
  describeInBrowsers,
  expectText,
  patient,
  totalsOf,
} from '../../live-page/test/browser.ts';

afterEach(endAll);

const status = '[role=status]';

/** Collects each layout of the buttons, the map and the log, until the page is closed. */
const layoutRecorder = `{
  window.layouts = new Set();
  const boxes = () => Array.from(document.querySelectorAll('.stories button, .component, .selected, .notes'), (element) => {
    const { left, top, width, height } = element.getBoundingClientRect();
    return [left, top, width, height].map(Math.round).join();
  });
  const record = () => layouts.add(boxes().join(' '));
  new MutationObserver(record).observe(document.body, { subtree: true, childList: true, characterData: true });
  record();
  undefined;
}`;

describeInBrowsers('the demo', (open) => {
  async function visit(...options: readonly string[]): Promise<{ demo: CliProcess; page: Page }> {
    const demo = new CliProcess(['demo', '--duration', '1h', ...options]);
    const page = await open(/http\S+/.exec(await demo.line('To watch'))?.[0] ?? '');
    await expectText(page, status).toBe('');
    return { demo, page };
  }

  test('a visitor kills, reads and ends it, and nothing on the page jumps', async () => {
    const { demo, page } = await visit();
    await page.evaluate(layoutRecorder);
    const story = (name: RegExp) => page.getByRole('button', { name });
    expect(await page.locator('.stage .legend').textContent()).toContain('unplug it');

    await expectText(page, 'figure:first-child span').toMatch(/^[1-5]\d %$/);
    await story(/^Kill the busiest/).dblclick();
    await expectText(page, '.notes').toMatch(
      /Server [A-E] continued part \d of \w+'s picture in place of [A-E], after a pause of \d+ ms/,
    );
    await story(/^Kill all registrars but one/).click();
    await expectText(page, '.last-action').toMatch(/^Last action: R\d and R\d were killed\.$/);
    await expect.poll(() => page.locator('.component.off').count(), patient).toBe(3);
    await story(/^Kill a registrar/).click();
    await expect.poll(() => page.locator('.component', { hasText: 'no registrar' }).count(), patient).toBe(4);
    expect(await page.locator('.map').textContent()).not.toContain('watched by');
    expect(await story(/^Kill a registrar/).isDisabled()).toBe(true);
    await story(/^Start everything/).click();
    await expect.poll(() => page.locator('.component', { hasText: 'watched by' }).count(), patient).toBe(5);
    expect(demo.stdout.match(/Server . was killed/g)).toHaveLength(1);
    expect(await areOnScreen(page, '.last-action, .notes li:nth-child(8)')).toEqual([true, true]);
    expect(await page.locator('body').innerText()).not.toMatch(/element|\busers?\b|\bhome\b|cannot be/i);

    demo.kill('SIGSTOP');
    await expectText(page, status).toMatch(
      /^The demo does not answer\. This page shows how things were \d+ s ago/,
    );
    expect(await page.locator('main.old, .totals .old').count()).toBe(8);
    demo.kill('SIGCONT');
    await expectText(page, status).toBe('');
    expect(await page.locator('.old').count()).toBe(0);

    demo.kill('SIGINT');
    const { code, stdout } = await demo.end();
    expect([code, stdout.split('\n').at(-1)]).toEqual([ExitCode.interrupted, 'Nothing was lost.']);
    await expectText(page, status).toMatch(/^The demo has ended\./);
    expect(stdout).toMatch(new RegExp(`^pings answered +${(await totalsOf(page))['pings answered']}$`, 'm'));
    expect(await page.locator('.component:not(.off), .buttons button[aria-disabled=false]').count()).toBe(0);
    const layouts = await page.evaluate<string[]>('[...layouts]');
    expect(layouts).toEqual(layouts.slice(0, 1));
  });

  test('without servers, Ctrl+C says what it waits for, and a second one still ends with the figures', async () => {
    const { demo, page } = await visit();
    for (const key of 'k ArrowRight k ArrowRight k ArrowRight k ArrowRight k'.split(' '))
      await page.keyboard.press(key);
    await expectText(page, '[name=Anna]').toContain('looks for a server');
    await page.reload();
    await expectText(page, '.last-action').toMatch(/^Last action: Server [A-E] was killed\.$/);
    demo.kill('SIGINT');
    await demo.line('wait up to 10 s for answers to their pings; Ctrl+C skips the wait');
    demo.kill('SIGINT');
    const { code, stdout } = await demo.end();
    expect(code).toBe(ExitCode.interrupted);
    expect(stdout.split('\n').at(-1)).toMatch(/^Failed: Anna lost \d+ of \d+ pings/);
    await expectText(page, status).toMatch(/^The demo has ended\./);
  });

  test('over TLS it offers no unplugging, and a client that is killed in mid-picture has lost it', async () => {
    const { demo, page } = await visit('--tls');
    expect(await page.locator('.stage').textContent()).not.toMatch(/unplug/i);
    // Without a server the picture cannot complete, however long the clicks take.
    await expectText(page, 'figure:first-child span').toMatch(/^[1-4]?\d %$/);
    await expectText(page, '[name=Anna]').toContain('7 sessions');
    for (const key of 'k ArrowRight k ArrowRight k ArrowRight k ArrowRight k'.split(' '))
      await page.keyboard.press(key);
    await expectText(page, '[name=Anna]').toContain('looks for a server');
    await expect
      .poll(async () => Number((await totalsOf(page))['pings waiting']), patient)
      .toBeGreaterThan(10);
    await page.locator('[name=Anna]').click();
    await page.keyboard.press('k');
    const [, pings] = /lost (\d+) ping/.exec(await demo.line('that had no answer yet')) ?? [];
    const [, percent, points] =
      /at (\d+) %, with (\d+) points/.exec(await demo.line('Anna lost picture')) ?? [];
    await expect
      .poll(() => totalsOf(page), patient)
      .toMatchObject({ 'pings lost': pings, 'points lost': points });
    await expectText(page, 'figure:first-child span').toBe(`${percent} %`);

    await page.keyboard.press('5');
    await expectText(page, '[name=Anna]').toContain('pings');
    await page.close();
    const { code, stdout } = await demo.end();
    expect(stdout.match(/^Anna +\d+ +\d+ +\d+/gm)).toEqual([expect.stringMatching(` ${pings}$`)]);
    expect(stdout.split('\n').at(-1)).toMatch(
      new RegExp(`^Failed: Anna lost ${pings} of \\d+ pings; the pictures lack ${points} points\\.$`),
    );
    expect(code).toBe(ExitCode.failure);
  });
});
