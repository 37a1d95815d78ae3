// `rserpool/browser` and `rserpool/rpc/browser` in Chromium, loaded from the files of the tarball without a bundler.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import type { Browser, Page } from 'playwright-core';
import { silent } from 'rserpool';
import type { Call } from 'rserpool';
import { handler as releasedHandler } from 'rserpool/handler';
import { CallError, handler, nodeListener } from 'rserpool/rpc/handler';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { cleanUp, current, temporaryFolder } from '../releases/project.ts';
import { launchChromium } from './tab.ts';

const files = { released: 'browser.js', rpc: 'rpc-browser.js' };
type Entry = keyof typeof files;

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

const options = {
  pool: 'carts',
  key: '5e'.repeat(32),
  methods: ['add', 'decline', 'checkOut'],
  log: silent,
} as const;
const routes = {
  released: nodeListener(releasedHandler(Cart, options)),
  rpc: nodeListener(handler(Cart, options)),
};
const scripts = new Map<string, Buffer>();
const server = createServer((request, response) => {
  const [, first = ''] = (request.url ?? '').split('/');
  if (first in routes) routes[first as Entry](request, response);
  else if (scripts.has(first)) response.setHeader('content-type', 'text/javascript').end(scripts.get(first));
  else response.setHeader('content-type', 'text/html').end('<!doctype html><title>Shop</title>');
});
let browser: Browser;

function unpackScripts(): void {
  const folder = temporaryFolder();
  const packing = ['pack', '--silent', join(current.root, 'dist/npm/rserpool')];
  const tarball = execFileSync('npm', packing, { cwd: folder, encoding: 'utf8' }).trim();
  for (const file of Object.values(files)) {
    execFileSync('tar', ['-xf', tarball, `package/dist/${file}`], { cwd: folder });
    scripts.set(file, readFileSync(join(folder, 'package/dist', file)));
  }
}

async function newTab(): Promise<Page> {
  const context = await browser.newContext();
  onTestFinished(() => context.close());
  return context.newPage();
}

/** Loads a page that has these entry points under their names, and for each a session on `localStorage`, such as `rpcCart`. */
async function load(tab: Page, route: Entry, ...entries: Entry[]): Promise<void> {
  await tab.goto(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`, { timeout: 0 });
  for (const entry of entries)
    await tab.evaluate(`import('/${files[entry]}').then((entry) => {
      window.${entry} = entry;
      window.${entry}Cart = entry.connect('/${route}').session({ storage: localStorage, name: 'cart' });
    })`);
}

async function shareClassAndSession(route: Entry): Promise<void> {
  const tab = await newTab();
  await load(tab, route, 'rpc', 'released');
  expect(await tab.evaluate('released.CallError === rpc.CallError')).toBe(true);
  const describeError =
    '(error) => [error.code, error instanceof released.CallError, error instanceof rpc.CallError]';
  for (const cart of ['releasedCart', 'rpcCart'])
    expect(await tab.evaluate(`${cart}.decline().catch(${describeError})`)).toEqual(['declined', true, true]);

  const atOnce = "Promise.all([releasedCart.add('tea'), rpcCart.add('mug'), releasedCart.add('jam')])";
  expect(await tab.evaluate(atOnce)).toEqual([['tea'], ['tea', 'mug'], ['tea', 'mug', 'jam']]);
  await tab.evaluate('released.clearSession(rpcCart)');
  expect(await tab.evaluate("releasedCart.add('pen')")).toEqual(['pen']);
  expect(await tab.evaluate("rpcCart.add('ink')")).toEqual(['pen', 'ink']);
}

async function resumeThereAndBack(route: Entry, first: Entry, second: Entry): Promise<void> {
  const tab = await newTab();
  const resume = (entry: Entry): string => `${entry}.unfinished(${entry}Cart).then((open) => open.resume())`;
  const startUntil = async (step: string, script: string): Promise<void> => {
    hangingStep = step;
    await tab.evaluate(`void ${script}`);
    await until(() => hangingStep === undefined);
  };
  await load(tab, route, first);
  await tab.evaluate(`${first}Cart.add('tea')`);
  await startUntil('charge', `${first}Cart.checkOut('Oslo')`);

  await load(tab, route, second);
  const open = await tab.evaluate(`${second}.unfinished(${second}Cart).then((open) => ({ ...open }))`);
  expect(open).toEqual({ method: 'checkOut', input: 'Oslo' });
  await startUntil('ship', resume(second));

  await load(tab, route, first);
  expect(await tab.evaluate(resume(first))).toBe('tea to Oslo');
  expect(await tab.evaluate(`${first}Cart.add('mug')`)).toEqual(['mug']);
  expect(attempts.map(({ step }) => step)).toEqual(['reserve', 'charge', 'charge', 'ship', 'ship']);
  const keys = attempts.map(({ key }) => key);
  expect(keys.map((key) => keys.indexOf(key))).toEqual([0, 1, 1, 3, 3]);
}

async function rejectSessionStorage(): Promise<void> {
  const tab = await newTab();
  await load(tab, 'rpc', 'released', 'rpc');
  const add = (entry: Entry): Promise<unknown> =>
    tab.evaluate(`(async () => ${entry}.connect('/rpc').session({ storage: sessionStorage }).add('tea'))()
      .catch((error) => [error instanceof released.CallError, error.code, error.message])`);
  expect(await add('rpc')).toEqual([true, 'invalid-argument', expect.stringContaining('Use localStorage')]);
  expect(await tab.evaluate('sessionStorage.length')).toBe(0);
  expect(await add('released')).toEqual(['tea']);
}

describe.skipIf(lacks(missingProgram('chromium', 'tar')))('the two browser entry points', () => {
  beforeAll(async () => {
    unpackScripts();
    await once(server.listen(0, '127.0.0.1'), 'listening');
    browser = await launchChromium();
  });
  beforeEach(() => void (attempts = []));
  afterAll(async () => {
    server.close().closeAllConnections();
    await Promise.all([browser.close(), cleanUp()]);
  });

  test('differ in that rserpool/rpc/browser rejects sessionStorage', rejectSessionStorage);

  describe.each(['released', 'rpc'] as const)('at the %s handler', (route) => {
    test('share CallError and a stored session in one page', () => shareClassAndSession(route));
    test.each([
      ['released', 'rpc'],
      ['rpc', 'released'],
    ] as const)('resume a call of the %s page in the %s page, and back', (first, second) =>
      resumeThereAndBack(route, first, second),
    );
  });
});
