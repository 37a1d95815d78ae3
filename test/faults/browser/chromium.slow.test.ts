// What only a real browser can show: its rules for origins, tabs in processes of their own, and its storage's quota.
import { setTimeout as sleep } from 'node:timers/promises';
import { lacks, missingLinux, missingProgram } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { judges } from './judge.ts';
import { describe as describeEffect } from './outside.ts';
import type { Hold } from './outside.ts';
import type { View } from './shop.ts';
import { startSite } from './site.ts';
import type { Site } from './site.ts';
import { launchChromium, Tab } from './tab.ts';

let site: Site;
let browser: Browser;

/** Alice has tea in her cart. */
async function openShop(route: string, kind = 'localStorage') {
  const context = await browser.newContext();
  onTestFinished(() => context.close());
  const tab = await Tab.open(context, `${site.origin}/?route=${route}&kind=${kind}`);
  // Browsers send such a cookie with the requests of any page.
  await tab.pressAndWait('logIn', 'alice.1; SameSite=None; Secure');
  const request = context.waitForEvent(
    'request',
    (each) => each.url().endsWith('/add') && !each.postData()?.includes('"token":""'),
  );
  expect(await tab.pressAndWait('add', 'tea')).toMatchObject({ result: 1 });
  const openAt = (host: string) =>
    Tab.open(context, `${site.origin.replace('shop.test', host)}/?route=${route}&kind=${kind}`);
  return { tab, context, openAt, request: await request };
}

const fill = (kind: string): string => `
  for (let size = 2 ** 22; size >= 1; size /= 2) {
    const name = 'ballast' + Math.max(size, 64);
    try { ${kind}[name] = (${kind}[name] ?? '') + 'x'.repeat(size); } catch {}
  }`;
const viewOf = async (tab: Tab): Promise<View> => (await tab.pressAndWait('view')).result as View;
const withTea: View = { cart: ['tea'], orders: [], turns: [] };

async function refuseForeignPage(route: string, host: string): Promise<void> {
  const { tab, openAt, request } = await openShop(route);
  const foreign = await openAt(host);
  const { errands } = site.outside;
  for (const credentials of ['same-origin', 'include']) {
    const error = await foreign.evaluate(`import('/rserpool.js').then(({ connect }) =>
      connect('${site.origin}/${route}/shop', { fetch: (url, init) => fetch(url, { ...init, credentials: '${credentials}' }) })
        .session().add('mug').catch(({ code, message }) => code + ': ' + message))`);
    expect.soft(error, credentials).toMatch(/^wrong-origin: .*origin/);
  }
  const [url, body, type] = [request.url(), request.postData(), request.headers()['content-type']].map(
    (text) => JSON.stringify(text),
  );
  const repeat = (more = ''): string =>
    `fetch(${url}, { method: 'POST', credentials: 'include', body: ${body}, headers: { 'content-type': ${type} }, ${more} })
      .then(async (response) => response.status + ' ' + await response.text(), String)`;
  await foreign.evaluate(`navigator.sendBeacon(${url}, ${body})`);
  for (const more of ['', "mode: 'no-cors'", "mode: 'no-cors', referrerPolicy: 'no-referrer'"])
    await foreign.evaluate(repeat(more));
  await foreign.evaluate(`new Promise((resolve) => {
    document.body.innerHTML = '<iframe name=reply></iframe><form method=post enctype=text/plain target=reply><input></form>';
    Object.assign(document.querySelector('input'), { name: ${body}.slice(0, -1) + ',"rest":"', value: '"}' });
    document.querySelector('iframe').onload = () => resolve();
    Object.assign(document.forms[0], { action: ${url} }).submit();
  })`);
  expect(site.outside.errands).toBe(errands);
  // The client repeats a request after a network error or a temporary status, and a bare fetch does not.
  let reply = '';
  await until(async () => {
    reply = String(await tab.evaluate(repeat()));
    expect(reply).not.toMatch(/^(TypeError|50[234] )/);
  });
  expect(site.outside.errands, `the same request from the shop's page got ${reply}`).toBe(errands + 1);
}

async function fillAmid(
  route: string,
  kind: string,
  method: 'add' | 'checkOut' | 'ask',
  what: Hold['what'],
): Promise<void> {
  const { tab } = await openShop(route, kind);
  const { outside } = site;
  const before = outside.effects.length;
  const hold: Hold = (outside.hold = { what, skips: 0 });
  const input = 'a long line '.repeat(9);
  const first = await tab.press(method, input);
  await until(() => hold.pid !== undefined);
  await tab.evaluate(fill(kind));
  hold.reply = 'right';
  await until(() => first.end !== undefined);
  expect(`${first.end}: ${first.message}`).toMatch(/storage/i);
  await tab.reload();
  expect(await viewOf(tab), 'while the storage is full').toEqual(withTea);

  await tab.evaluate(`${kind}.removeItem('ballast${2 ** 22}')`);
  const second = await tab.pressAndWait(method, input);
  expect(second).toMatchObject({ end: 'done' });
  const shown = await viewOf(tab);
  const { quotedCents, texts } = outside;
  const effects = outside.effects.slice(before).map(describeEffect);
  expect(shown).toEqual(
    judges[method](withTea, shown, {
      user: 'alice',
      input,
      clicks: [first, second],
      effects,
      quotedCents,
      texts,
    }),
  );
}

/** Each tab has a copy of `localStorage`, which learns of the other's writes a little later. */
async function raceTabs(): Promise<void> {
  const { tab, openAt } = await openShop('handler');
  const other = await openAt('shop.test');
  const lines = ['a', 'b', 'c', 'd', 'e', 'f'];
  const addAll = () =>
    Promise.all(lines.map((line, index) => (index % 2 ? tab : other).pressAndWait('add', line)));
  for (let round = 0; round < 30; round++) {
    const adding = Promise.all(lines.map((line) => other.pressAndWait('add', line)));
    await other.isIdle(); // answers when all are pressed
    await sleep(2 * round);
    await tab.evaluate(round % 2 ? 'localStorage.clear()' : "localStorage.removeItem('/handler/shop')");
    await adding;
    const cart: unknown[] = [];
    // A click so soon after the logout may still fail by it.
    const added = (await addAll())
      .map((click, index) => ({ ...click, line: lines[index] }))
      .filter(({ end }) => end !== 'closed');
    for (const { result, message, line } of added.sort((a, b) => Number(a.result) - Number(b.result)))
      expect(result ?? message, `round ${round}`).toBe(cart.push(line));
    cart.push('tea');
    await other.pressAndWait('add', 'tea');
    expect((await viewOf(tab)).cart, `round ${round}`).toEqual(cart);
  }
}

/** Delivers `storage` events late, as an overloaded browser does. */
const delayStorageEvents = `addEventListener('storage', (event) => {
  if (!event.isTrusted) return;
  event.stopImmediatePropagation();
  setTimeout(() => dispatchEvent(new StorageEvent('storage', event)), 2500);
})`;

/** The other tab's write crosses the logout, and that tab then stands still, as under `alert`. */
async function logOutBesideBlockedTab(logOut: string, initScript = ''): Promise<void> {
  const { tab, context, openAt } = await openShop('handler');
  await context.addInitScript(initScript);
  const other = await openAt('shop.test');
  await other.evaluate(`
    const { setItem } = Storage.prototype;
    const block = (ms) => { for (const end = Date.now() + ms; Date.now() < end; ); };
    Storage.prototype.setItem = function (name, text) {
      if (name !== '/handler/shop') return setItem.call(this, name, text);
      Storage.prototype.setItem = setItem;
      this.setItem('writes', 'soon');
      block(1000);
      this.setItem(name, text);
      block(2500);
    };`);
  await tab.evaluate(`addEventListener('storage', () => localStorage.${logOut}, { once: true })`);
  await other.pressAndWait('add', 'mug');
  await expect
    .poll(() => tab.evaluate("localStorage.getItem('/handler/shop')"), { timeout: 15_000 })
    .toBeNull();
  expect((await viewOf(tab)).cart).toEqual([]);
}

/** The other tab is blocked meanwhile, so it already sees the restored entry when it gets the event of the removal. */
async function restoreAfterWrite(remove: string): Promise<void> {
  const { tab, openAt } = await openShop('handler');
  const other = await openAt('shop.test');
  await other.pressAndWait('add', 'mug');
  await viewOf(tab);
  const blocked = other.evaluate('for (const end = Date.now() + 500; Date.now() < end; );');
  await tab.evaluate(`{
    const kept = { ...localStorage };
    localStorage.${remove};
    Object.assign(localStorage, kept);
  }`);
  await blocked;
  await sleep(200);
  expect((await viewOf(tab)).cart).toEqual(['tea', 'mug']);
}

/** A tab that is blocked, as under `confirm`, learns of the other tab's write only after its own logout. */
async function logOutAfterUnseenWrite(remove: string): Promise<void> {
  const { tab, openAt } = await openShop('handler');
  const other = await openAt('shop.test');
  const loggedOut = tab.evaluate(
    `for (const end = Date.now() + 3000; Date.now() < end; ); localStorage.${remove}`,
  );
  await other.pressAndWait('add', 'mug');
  await loggedOut;
  await sleep(200);
  // On a busy machine, the click can come after the logout and start the next session.
  await expect.poll(async () => (await viewOf(tab)).cart, { timeout: 15_000 }).toBeOneOf([[], ['mug']]);
}

/** The other tab writes the entry alone, as an application may. */
async function replaceTokenAfterClear(): Promise<void> {
  const { tab, openAt } = await openShop('handler');
  const other = await openAt('shop.test');
  const read = "localStorage.getItem('/handler/shop')";
  const store = (token: unknown): string => `localStorage.setItem('/handler/shop', ${JSON.stringify(token)})`;
  const first = await tab.evaluate(read);
  await tab.pressAndWait('add', 'mug');
  const second = await tab.evaluate(read);
  await expect.poll(() => other.evaluate(read)).toBe(second);
  await tab.evaluate(`localStorage.clear(); ${store(first)}`);
  await expect.poll(() => other.evaluate(read)).toBe(first);
  await other.evaluate(store(second));
  await sleep(200);
  expect((await viewOf(tab)).cart).toEqual(['tea', 'mug']);
}

async function storeTokenAfterUnseenWrite(): Promise<void> {
  const { tab, openAt } = await openShop('handler');
  const other = await openAt('shop.test');
  const stored = tab.evaluate(`{
    const kept = localStorage.getItem('/handler/shop');
    for (const end = Date.now() + 3000; Date.now() < end; );
    localStorage.clear();
    localStorage.setItem('/handler/shop', kept);
  }`);
  await other.pressAndWait('add', 'mug');
  await stored;
  await sleep(200);
  expect((await viewOf(tab)).cart).toContain('tea');
}

async function restoreOnlyToken(): Promise<void> {
  const { tab, openAt } = await openShop('handler');
  await tab.evaluate(`{
    const kept = localStorage.getItem('/handler/shop');
    localStorage.clear();
    localStorage.setItem('/handler/shop', kept);
  }`);
  const other = await openAt('shop.test');
  await other.pressAndWait('add', 'mug');
  await sleep(200);
  expect((await viewOf(tab)).cart).toEqual(['tea', 'mug']);
}

async function stopWithoutTurn(): Promise<void> {
  const { tab } = await openShop('handler');
  const hold: Hold = (site.outside.hold = { what: 'word', skips: 12 });
  const click = await tab.press('ask', 'Why?');
  await until(() => click.parts.length === 12);
  await tab.evaluate("void navigator.locks.request('rserpool /handler/shop', () => new Promise(() => {}))");
  await tab.press('abort');
  await tab.reload();
  hold.reply = 'right';
  expect(await tab.pressAndWait('resume')).toMatchObject({ result: 'nothing' });
  expect((await viewOf(tab)).turns).toMatchObject([{ parts: click.parts }]);
}

describe.skipIf(lacks(missingProgram('chromium', 'nginx', 'openssl'), missingLinux('env')))(
  'in Chromium',
  () => {
    beforeAll(async () => {
      [site, browser] = await Promise.all([startSite(), launchChromium()]);
    });
    afterAll(() => Promise.all([browser.close(), site.stop()]));

    test('Stop counts although the page is reloaded before it gets the lock', stopWithoutTurn);
    test('two tabs lose no click, and bring nothing back that one has cleared', raceTabs, 300_000);
    test('two tabs continue a session whose token alone the application puts back', restoreOnlyToken);
    test('a token that another tab stores after clear() stays', replaceTokenAfterClear);
    test('a token that is stored after clear() outlasts an earlier write', storeTokenAfterUnseenWrite);
    describe.each(['clear()', "removeItem('/handler/shop')"])('%s', (remove) => {
      test('is not undone by an earlier write', () => logOutAfterUnseenWrite(remove));
      test('is not undone by a blocked tab', () => logOutBesideBlockedTab(remove));
      test('is not undone by a tab that gets the event late', () =>
        logOutBesideBlockedTab(remove, delayStorageEvents));
      test('keeps a session whose entry the application puts back', () => restoreAfterWrite(remove));
    });

    describe.each([
      ['gateway', 'sessionStorage'],
      ['handler', 'localStorage'],
    ])('through the %s, on %s', (route, kind) => {
      test.each(['other.test', 'blog.shop.test'])('a page of %s runs nothing, and is told why', (host) =>
        refuseForeignPage(route, host),
      );

      test.each([
        ['add', 'hook'],
        ['checkOut', 'hook'],
        ['checkOut', 'charge'],
        ['ask', 'word'],
        ['ask', 'tool'],
      ] as const)(
        'a storage that fills up in %s, at the %s, gives an error and loses nothing',
        (method, what) => fillAmid(route, kind, method, what),
      );
    });
  },
);
