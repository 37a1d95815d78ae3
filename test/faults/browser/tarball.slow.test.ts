// `rserpool/rpc/browser` in Chromium, loaded from the files of the tarball without a bundler. Pages of the last release take turns with it.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import { until } from '@rserpool/testkit/until';
import type { Browser, Page } from 'playwright-core';
import { type Call, silent } from 'rserpool/rpc';
import { CallError, handler, nodeListener } from 'rserpool/rpc/handler';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { cleanUp, current, temporaryFolder } from '../../releases/project.ts';
import { launchChromium } from './tab.ts';

type Version = 'current' | 'release';

/** The `dist` of each version's package. */
const folders = {
  current: '',
  release: join((await builtRelease(lastRelease)).root, 'dist/npm/rserpool/dist'),
};

/** Every attempt of a step. */
let attempts: { step: string; key: string }[] = [];
/** The next attempt of this step gets no answer. */
let hangingStep: string | undefined;

class Cart {
  lines: string[] = [];

  add(line: string): string[] {
    return (this.lines = [...this.lines, line]);
  }

  decline(): never {
    throw new CallError('declined', 'no money');
  }

  async checkOut(address: string, call: Call): Promise<string> {
    for (const step of ['reserve', 'charge', 'ship'])
      await call.step(step, async ({ key }) => {
        attempts.push({ step, key });
        if (step !== hangingStep) return;
        hangingStep = undefined;
        await new Promise(() => undefined);
      });
    return `${this.lines.splice(0).join()} to ${address}`;
  }
}

const route = nodeListener(
  handler(Cart, {
    pool: 'carts',
    key: '5e'.repeat(32),
    methods: ['add', 'decline', 'checkOut'],
    log: silent,
  }),
);
const server = createServer((request, response) => {
  const [, first = '', name = ''] = (request.url ?? '').split('/');
  if (first === 'api') route(request, response);
  else if (first !== 'current' && first !== 'release')
    response.setHeader('content-type', 'text/html').end('<!doctype html><title>Shop</title>');
  else if (existsSync(join(folders[first], name)))
    response.setHeader('content-type', 'text/javascript').end(readFileSync(join(folders[first], name)));
  else response.writeHead(404).end();
});
let browser: Browser;

/** @returns the tarball's `dist` */
function unpackTarball(): string {
  const folder = temporaryFolder();
  const packing = ['pack', '--silent', join(current.root, 'dist/npm/rserpool')];
  const tarball = execFileSync('npm', packing, { cwd: folder, encoding: 'utf8' }).trim();
  execFileSync('tar', ['-xf', tarball, 'package/dist'], { cwd: folder });
  return join(folder, 'package/dist');
}

async function newTab(): Promise<Page> {
  const context = await browser.newContext();
  onTestFinished(() => context.close());
  return context.newPage();
}

/** Loads a page that has the client of this version as `rpc`, and a session on `localStorage` as `cart`. */
async function load(tab: Page, version: Version): Promise<void> {
  await tab.goto(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`, { timeout: 0 });
  await tab.evaluate(`import('/${version}/rpc-browser.js').then((entry) => {
    window.rpc = entry;
    window.openCart = () => entry.connect('/api').session({ storage: localStorage, name: 'cart' });
    window.cart = openCart();
  })`);
}

async function shareSession(): Promise<void> {
  const tab = await newTab();
  await load(tab, 'current');
  const declined = 'cart.decline().catch((error) => [error.code, error instanceof rpc.CallError])';
  expect(await tab.evaluate(declined)).toEqual(['declined', true]);

  await tab.evaluate('void (window.sidebar = openCart())');
  const atOnce = "Promise.all([sidebar.add('tea'), cart.add('mug'), sidebar.add('jam')])";
  expect(await tab.evaluate(atOnce)).toEqual([['tea'], ['tea', 'mug'], ['tea', 'mug', 'jam']]);
  await tab.evaluate('rpc.clearSession(cart)');
  expect(await tab.evaluate("sidebar.add('pen')")).toEqual(['pen']);
  expect(await tab.evaluate("cart.add('ink')")).toEqual(['pen', 'ink']);
}

async function resumeThereAndBack(first: Version, second: Version): Promise<void> {
  const tab = await newTab();
  const resume = 'rpc.unfinished(cart).then((open) => open.resume())';
  const startUntil = async (step: string, script: string): Promise<void> => {
    hangingStep = step;
    await tab.evaluate(`void ${script}`);
    await until(() => hangingStep === undefined);
  };
  await load(tab, first);
  await tab.evaluate("cart.add('tea')");
  await startUntil('charge', "cart.checkOut('Oslo')");

  await load(tab, second);
  const open = await tab.evaluate('rpc.unfinished(cart).then((open) => ({ ...open }))');
  expect(open).toEqual({ method: 'checkOut', input: 'Oslo' });
  await startUntil('ship', resume);

  await load(tab, first);
  expect(await tab.evaluate(resume)).toBe('tea to Oslo');
  expect(await tab.evaluate("cart.add('mug')")).toEqual(['mug']);
  expect(attempts.map(({ step }) => step)).toEqual(['reserve', 'charge', 'charge', 'ship', 'ship']);
  const keys = attempts.map(({ key }) => key);
  expect(keys.map((key) => keys.indexOf(key))).toEqual([0, 1, 1, 3, 3]);
}

async function rejectSessionStorage(): Promise<void> {
  const tab = await newTab();
  await load(tab, 'current');
  const outcome =
    await tab.evaluate(`(async () => rpc.connect('/api').session({ storage: sessionStorage }).add('tea'))()
    .catch((error) => [error instanceof rpc.CallError, error.code, error.message])`);
  expect(outcome).toEqual([true, 'invalid-argument', expect.stringContaining('Use localStorage')]);
  expect(await tab.evaluate('sessionStorage.length')).toBe(0);
}

describe.skipIf(lacks(missingProgram('chromium', 'tar')))("the tarball's browser client", () => {
  beforeAll(async () => {
    folders.current = unpackTarball();
    await once(server.listen(0, '127.0.0.1'), 'listening');
    browser = await launchChromium();
  });
  beforeEach(() => void (attempts = []));
  afterAll(async () => {
    server.close().closeAllConnections();
    await Promise.all([browser.close(), cleanUp()]);
  });

  test('rejects sessionStorage', rejectSessionStorage);
  test('shares a stored session between the components of a page', shareSession);
  test.each([
    ['release', 'current'],
    ['current', 'release'],
  ] as const)('resumes a call of the %s page in the %s page, and back', resumeThereAndBack);
});
