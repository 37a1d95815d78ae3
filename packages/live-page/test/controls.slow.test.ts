// The controls of the built live page, with a real mouse and keyboard.
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { areOnScreen, describeInBrowsers, expectText, patient, phone, totalsOf } from './browser.ts';

const address = new URL('../dist/live.html', import.meta.url).href;

const button = (page: Page, name: RegExp | string) => page.getByRole('button', { name });
const expectTime = (page: Page, text: string) => expectText(page, 'output').toBe(text);
const scrollWidthOf = (page: Page) =>
  page.evaluate('document.documentElement.scrollWidth - document.documentElement.clientWidth');

describeInBrowsers('the live page', (open) => {
  test('the slider keeps its scale while it is dragged back, and returns to the present', async () => {
    const page = await open(`${address}#seed=1&at=62&do=kill-A-20,kill-B-61,kill-C-95`);
    await expectTime(page, '62.0 s');
    const slider = page.getByLabel('Time in seconds');
    const { x, y, width, height } = (await slider.boundingBox()) ?? expect.fail('no slider');
    const moveTo = (share: number) => page.mouse.move(x + share * width, y + height / 2);
    await moveTo(62 / 120);
    await page.mouse.down();
    for (const share of [0.4, 0.2, 0]) {
      await moveTo(share);
      expect([await slider.getAttribute('max'), await scrollWidthOf(page)]).toEqual(['120', 0]);
    }
    await expectTime(page, '0.0 s');
    // Nothing of the later pictures is left.
    const isBlank = `Array.from(document.querySelectorAll('.pictures canvas')).every((canvas) =>
      canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data.every((byte) => byte === 0))`;
    expect(await page.evaluate(isBlank)).toBe(true);
    await moveTo(0.55);
    await page.mouse.up();
    await expectText(page, 'output').toMatch(/^6[5-7]\.\d s$/);
    await expectText(page, '[name=B]').toBe('Server Boff');
    expect(await areOnScreen(page, '.slider i')).toEqual([true, true, true]);
  });

  test('"Link copied" holds only for the moment of the link', async () => {
    const page = await open(address);
    await page.evaluate(
      'navigator.clipboard.writeText = async (text) => void (window.copied = text); undefined',
    );
    await expectText(page, 'output').toMatch(/^[1-9]/);
    await button(page, 'Link to this moment').click();
    await expectText(page, '.rail .link').toBe('Link copied');
    const seconds = Number(/&at=(.*)$/.exec(await page.evaluate<string>('window.copied'))?.[1]);
    await expectTime(page, `${seconds.toFixed(1)} s`);
    await page.getByLabel('Time in seconds').press('Home');
    await expectText(page, '.rail .link').toBe('Link to this moment');

    await page.evaluate(
      'navigator.clipboard.writeText = () => Promise.reject(new Error("denied")); undefined',
    );
    await button(page, 'Link to this moment').click();
    await expectText(page, '.rail .link').toBe('Link in address bar');
  });

  test('a link that is pasted into the tab opens, also a second time', async () => {
    const page = await open(`${address}#seed=1&at=1`);
    await expectTime(page, '1.0 s');
    const paste = () => page.evaluate(`location.assign('${address}#seed=2&at=3&do=kill-D-2')`);
    await paste();
    await expectTime(page, '3.0 s');
    await expectText(page, '[name=D]').toBe('Server Doff');
    await page.getByLabel('Time in seconds').press('Home');
    await expectTime(page, '0.0 s');
    await paste();
    await expectTime(page, '3.0 s');
  });

  test('a bad link shows what is good in it, and names the rest as text', async () => {
    const page = await open(`${address}#seed=1.5&at=2&do=kill-A-1,<b>-B-1`);
    await expectText(page, '[role=status]').toBe(
      'These parts of the link are not valid, and were left out: seed=1.5, do=<b>-B-1',
    );
    await expectTime(page, '2.0 s');
    await expectText(page, '[name=A]').toBe('Server Aoff');
  });

  test('a drained server starts again, and an unplugged one is called so', async () => {
    const page = await open(`${address}#seed=1&at=3&do=drain-A-1,drain-B-1,unplug-C-2`);
    await expectTime(page, '3.0 s');
    expect(await page.locator('[name=A], [name=C]').allTextContents()).toEqual([
      'Server Ahas left the pool',
      'Server Cunplugged',
    ]);
    await button(page, /^Start s$/).click();
    await expectText(page, '[name=A]').toContain('0 sessions');
    await button(page, /^Start everything/).click();
    await page.getByLabel('Time in seconds').fill('5');
    for (const name of ['A', 'B', 'C']) await expectText(page, `[name=${name}]`).toContain('watched by R');
  });

  test('a double click kills one server, and does not start it again', async () => {
    const page = await open(`${address}#seed=1&at=3`);
    await expectTime(page, '3.0 s');
    await button(page, /^Kill k$/).dblclick();
    await expectText(page, '.last-action').toBe('Last action: Server A was killed.');
    await button(page, /^Kill the busiest/).dblclick();
    await expectText(page, '.last-action').toMatch(/^Last action: A and [B-F] were killed\.$/);
    expect(await page.locator('.component.off').count()).toBe(2);
  });

  test('Space plays on the slider, the left arrow goes back, and the focus outlasts its button', async () => {
    const page = await open(`${address}#seed=1&at=3`);
    await expectTime(page, '3.0 s');
    const slider = page.getByLabel('Time in seconds');
    await slider.press(' ');
    await expectText(page, 'output').not.toBe('3.0 s');
    await slider.press('ArrowLeft');
    await expectText(page, '.rail .play').toContain('Play');
    const seconds = Number(await slider.inputValue());
    for (let presses = 0; presses < 3; presses++) await slider.press('ArrowLeft');
    await expectTime(page, `${(seconds - 0.3).toFixed(1)} s`);

    await button(page, /^Kill k$/).press('Enter');
    await expectText(page, ':focus').toBe('Server Aoff');
    await page.keyboard.press('Tab');
    await expectText(page, ':focus').toBe('Start s');
  });

  test('Space plays after a click on a button, and presses a button that the keyboard has focused', async () => {
    const page = await open(`${address}#seed=1&at=3`);
    await expectTime(page, '3.0 s');
    await button(page, /^Kill the busiest/).click();
    await page.keyboard.press(' ');
    await expectText(page, '.rail .play').toContain('Pause');
    expect(await page.locator('.component.off').count()).toBe(1);
    await button(page, /^Kill the busiest/).press(' ');
    await expect.poll(() => page.locator('.component.off').count(), patient).toBe(2);
    await expectText(page, '.rail .play').toContain('Pause');
  });

  test('the buttons keep their place for a registrar, and a double click on Drain selects no text', async () => {
    const page = await open(`${address}#seed=1&at=3`);
    await expectTime(page, '3.0 s');
    const place = await button(page, /^Kill k$/).boundingBox();
    await button(page, /^Drain/).dblclick();
    expect(await page.evaluate('getSelection().toString()')).toBe('');
    await page.locator('[name=R1]').click();
    await expectText(page, '.selected strong').toBe('Registrar R1');
    expect((await button(page, /^Kill k$/).boundingBox())?.x).toBe(place?.x);
  });

  test('on a phone, the pictures and the slider share the screen', async () => {
    const page = await open(`${address}#seed=1&at=3`, phone);
    await expectTime(page, '3.0 s');
    expect(await areOnScreen(page, '.pictures canvas, .slider')).toEqual([true, true, true]);
    await page.locator('[name=Ben]').click();
    await expect.poll(() => areOnScreen(page, '.slider'), patient).toEqual([true]);
    expect(await scrollWidthOf(page)).toBe(0);
    expect(await totalsOf(page)).toMatchObject({ 'points lost': '0' });
  });
});
