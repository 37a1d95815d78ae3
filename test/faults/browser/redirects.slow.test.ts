// Redirects in Chromium, where a response that CORS or a CSP blocks looks like a network failure to the page.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import type { Browser } from 'playwright-core';
import { type Call, silent } from 'rserpool/rpc';
import { handler, nodeListener } from 'rserpool/rpc/handler';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { bundleClient, launchChromium } from './tab.ts';

type Where = 'the same' | 'another';

let browser: Browser;
let client: string;

const html = `<!doctype html><link rel="icon" href="data:,"><script type="module">
  import { connect, unfinished } from '/rserpool.js';
  window.unfinished = unfinished;
  window.failedFetches = 0;
  window.session = connect('/api', {
    timeoutMs: 100_000,
    silenceTimeoutMs: 100_000,
    fetch: (url, init) => fetch(url, init).catch((error) => { failedFetches++; throw error; }),
  }).session({ storage: localStorage });
  window.read = async (stream) => {
    const items = [];
    for await (const item of stream) items.push(item);
    return items;
  };
</script>`;

/** The payment provider. */
class Provider {
  /** The idempotency key of each attempt. */
  readonly keys = { charge: [] as string[], ship: [] as string[] };
  holdsCharges = false;

  step(call: Call, name: 'charge' | 'ship'): Promise<string> {
    return call.step(name, async ({ key }) => {
      this.keys[name].push(key);
      await until(() => !this.holdsCharges);
      return name;
    });
  }

  expectOneOrder(): void {
    expect([new Set(this.keys.charge).size, new Set(this.keys.ship).size]).toEqual([1, 1]);
  }
}

function routeOf(provider: Provider, origin: string): RequestListener {
  class Shop {
    lines = 0;

    add(): number {
      return ++this.lines;
    }

    async pay(_: unknown, call: Call): Promise<string[]> {
      return [await provider.step(call, 'charge'), await provider.step(call, 'ship')];
    }

    async *track(_: unknown, call: Call): AsyncGenerator<string> {
      yield await provider.step(call, 'charge');
      yield await provider.step(call, 'ship');
    }
  }
  return nodeListener(
    handler(Shop, {
      pool: 'shop',
      methods: ['add', 'pay', 'track'],
      key: '5e'.repeat(32),
      origins: [origin],
      log: silent,
    }),
  );
}

async function listen() {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return { server, origin: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

/** Two origins serve the shop under /api and /moved, and a login page without CORS headers under /login. */
async function openShop(pageHeaders = {}) {
  const hosts = { 'the same': await listen(), another: await listen() };
  const provider = new Provider();
  const route = routeOf(provider, hosts['the same'].origin);
  const state = { isTargetDown: false, redirects: 0 };
  let redirect: { status: number; base: string } | undefined;

  function answer(request: IncomingMessage, response: ServerResponse): void {
    const [, folder, method] = (request.url ?? '').split('/');
    // Chromium itself repeats a request that fails on a reused connection.
    response.setHeader('connection', 'close');
    if (folder === '') response.writeHead(200, { 'content-type': 'text/html', ...pageHeaders }).end(html);
    else if (folder === 'rserpool.js')
      response.writeHead(200, { 'content-type': 'text/javascript' }).end(client);
    else if (folder === 'login')
      response.writeHead(200, { 'content-type': 'text/html' }).end('<h1>Log in</h1>');
    else if (folder === 'api' && redirect) {
      state.redirects++;
      response.writeHead(redirect.status, { location: `${redirect.base}/${method}` }).end();
    } else if (state.isTargetDown) response.destroy();
    else route(request, response);
  }
  for (const { server } of Object.values(hosts)) server.on('request', answer);

  const context = await browser.newContext();
  onTestFinished(() => context.close());
  const page = await context.newPage();
  await page.goto(hosts['the same'].origin, { timeout: 100_000 });
  const failedFetches = () => page.evaluate<number>('failedFetches');
  let isCalling = false;
  return {
    provider,
    context,
    state,
    /** @returns the result of the page's expression, or a description of its error */
    run(expression: string): Promise<unknown> {
      isCalling = true;
      return page
        .evaluate(`${expression}.catch(({ code, message, unfinished }) => ({ code, message, unfinished }))`)
        .finally(() => (isCalling = false));
    },
    redirect(status: number, where: Where, folder: 'login' | 'moved'): void {
      redirect = { status, base: `${hosts[where].origin}/${folder}` };
    },
    logIn: () => (redirect = undefined),
    /** Drops all connections. Waits until so many more requests have failed, or the call has ended. */
    async disconnect(failures = 0): Promise<void> {
      const before = await failedFetches();
      for (const { server } of Object.values(hosts)) server.closeAllConnections();
      await until(async () => !isCalling || (await failedFetches()) >= before + failures);
    },
    /** Waits until the charge has started so often, or the call has ended. */
    untilCharges: (count: number) => until(() => !isCalling || provider.keys.charge.length >= count),
  };
}

const steps = ['charge', 'ship'];
const resume = 'unfinished(session).then((open) => open.resume())';

async function expireLogin(status: number, where: Where): Promise<void> {
  const shop = await openShop();
  const { provider } = shop;
  expect(await shop.run('session.add()')).toBe(1);
  shop.redirect(status, where, 'login');
  for (const call of ['session.add()', 'read(session.track())']) {
    shop.state.redirects = 0;
    expect(await shop.run(call), call).toMatchObject({ code: 'redirected', unfinished: undefined });
    expect(shop.state.redirects, 'the request, and those that diagnose its failure').toBeLessThanOrEqual(4);
  }

  shop.logIn();
  provider.holdsCharges = true;
  const paying = shop.run('session.pay()');
  await shop.untilCharges(1);
  shop.redirect(status, where, 'login');
  provider.holdsCharges = false;
  expect(await paying).toMatchObject({ code: 'redirected', unfinished: true });
  expect(await shop.run(resume)).toMatchObject({ code: 'redirected', unfinished: true });
  expect(provider.keys.ship).toEqual([]);

  shop.logIn();
  expect(await shop.run(resume)).toEqual(steps);
  expect(provider.keys).toMatchObject({ charge: { length: 1 }, ship: { length: 1 } });
  expect(await shop.run('session.add()')).toBe(2);
}

async function expireLoginUnderCsp(call: string): Promise<void> {
  const shop = await openShop({ 'content-security-policy': "connect-src 'self'" });
  shop.redirect(302, 'another', 'login');
  expect(await shop.run(call)).toMatchObject({ code: 'redirected' });
  shop.logIn();
  expect(await shop.run('session.add()')).toBe(1);
}

async function followRedirect(status: number, where: Where): Promise<void> {
  const shop = await openShop();
  const { provider, state } = shop;
  shop.redirect(status, where, 'moved');
  state.isTargetDown = true;
  const adding = shop.run('session.add()');
  await shop.disconnect(3);
  state.isTargetDown = false;
  expect(await adding, 'after an outage at the first request').toBe(1);

  provider.holdsCharges = true;
  const tracking = shop.run('read(session.track())');
  await shop.untilCharges(1);
  await shop.disconnect();
  await shop.untilCharges(2);
  state.isTargetDown = true;
  await shop.disconnect(3);
  state.isTargetDown = false;
  provider.holdsCharges = false;
  expect(await tracking).toEqual(steps);
  expect(state.redirects).toBeGreaterThan(0);
  provider.expectOneOrder();
}

/** The client gives up on a step that is cut off five times while it is online. */
async function goOfflineInOneStep(): Promise<void> {
  const outages = 7;
  const shop = await openShop();
  const { provider, context } = shop;
  provider.holdsCharges = true;
  const tracking = shop.run('read(session.track())');
  for (let outage = 1; outage <= outages; outage++) {
    await shop.untilCharges(outage);
    await context.setOffline(true);
    await shop.disconnect(1); // the emulation leaves open responses alone
    await context.setOffline(false);
  }
  provider.holdsCharges = false;
  expect(await tracking).toEqual(steps);
  expect(provider.keys.charge.length).toBeGreaterThanOrEqual(outages);
  provider.expectOneOrder();
}

describe.skipIf(lacks(missingProgram('chromium')))('in Chromium', () => {
  beforeAll(async () => {
    [browser, client] = await Promise.all([launchChromium(), bundleClient()]);
  });
  afterAll(() => browser.close());

  describe.each(['the same', 'another'] as const)('a redirect to %s origin', (where) => {
    test.each([302, 303, 307])('%i to a login page fails calls, which resume after the login', (status) =>
      expireLogin(status, where),
    );
    test.each([307, 308])('%i to the route survives dropped connections and short outages', (status) =>
      followRedirect(status, where),
    );
  });

  test.each(['session.add()', 'read(session.track())'])(
    '%s fails if a CSP blocks the login page',
    expireLoginUnderCsp,
  );
  test('a stream survives going offline many times within one step', goOfflineInOneStep);
});
