// The manual's subscriptions, read by the Node client and by Chromium, through a drain and a kill of real server processes.
import { once } from 'node:events';
import { appendFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { freePorts } from '@rserpool/testkit';
import { CliProcess, endAll, startRegistrar } from '@rserpool/testkit/cli-process';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { connect, silent } from 'rserpool/rpc';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { cleanUp, temporaryFolder } from '../../releases/project.ts';
import { bundleClient, launchChromium } from './tab.ts';

interface Shop {
  onSale(): AsyncIterable<string>;
  salesFrom(start: number): AsyncIterable<string>;
}
/** The items of the two streams. An error is the last item. */
type Feeds = Record<'live' | 'stored', string[]>;

afterAll(() => Promise.all([endAll(), cleanUp()]));

function readInNode(registrar: string, start: number): Feeds {
  const shop = connect<Shop>('shop', { registrars: [registrar], log: silent });
  onTestFinished(() => shop.close());
  const read = (stream: AsyncIterable<string>): string[] => {
    const items: string[] = [];
    (async () => {
      for await (const item of stream) items.push(item);
    })().catch((error: unknown) => items.push(String(error)));
    return items;
  };
  return { live: read(shop.onSale()), stored: read(shop.salesFrom(start)) };
}

async function servePage(): Promise<string> {
  const script = await bundleClient();
  const server = createServer(({ url }, response) => {
    if (url === '/client.js') response.setHeader('content-type', 'text/javascript').end(script);
    else response.setHeader('content-type', 'text/html').end('<!doctype html><title>Sales</title>');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function readInChromium(registrar: string, start: number): Promise<Feeds> {
  const origin = await servePage();
  const [port] = await freePorts(1);
  const access = ['--public-pool', 'shop', '--allow-origin', origin];
  await new CliProcess([
    'gateway',
    'shop',
    '--listen',
    String(port),
    '--registrar',
    registrar,
    ...access,
  ]).line(`:${port}`);
  const browser = await launchChromium();
  onTestFinished(() => browser.close());
  const tab = await browser.newPage();
  const feeds: Feeds = { live: [], stored: [] };
  await tab.exposeFunction('show', (feed: keyof Feeds, item: string) => feeds[feed].push(item));
  await tab.goto(origin, { timeout: 0 });
  await tab.evaluate(`import('/client.js').then(({ connect }) => {
    const shop = connect('http://127.0.0.1:${port}/v1/calls/shop');
    for (const [feed, stream] of [['live', shop.onSale()], ['stored', shop.salesFrom(${start})]])
      (async () => { for await (const item of stream) await show(feed, item); })().catch((error) => show(feed, String(error)));
  })`);
  return feeds;
}

test.skipIf(lacks(missingProgram('chromium')))(
  'subscriptions continue after a drain and a kill',
  async () => {
    const { asap } = await startRegistrar();
    const file = join(temporaryFolder(), 'sales');
    const sell = (label: string, count: number): string[] => {
      const sales = Array.from({ length: count }, (_, at) => `${label} ${at}`);
      appendFileSync(file, `${sales.join('\n')}\n`);
      return sales;
    };
    const startServer = async (): Promise<CliProcess> => {
      const program = join(import.meta.dirname, 'subscription-server.ts');
      const started = new CliProcess([asap, file], { program });
      await started.line('serving');
      return started;
    };
    const expected: Feeds = { live: [], stored: sell('earlier', 5).slice(3) };
    let server = await startServer();
    const readers = [readInNode(asap, 3), await readInChromium(asap, 3)];
    const sellToAll = async (label: string, count: number): Promise<void> => {
      await server.line('subscriber 2');
      const sales = sell(label, count);
      for (const feed of ['live', 'stored'] as const) {
        expected[feed].push(...sales);
        await until(() => readers.every((feeds) => feeds[feed].length >= expected[feed].length));
      }
      expect(readers).toEqual([expected, expected]);
    };

    await sellToAll('first', 300);
    const drained = server;
    server = await startServer();
    drained.kill('SIGTERM');
    await drained.end();
    await sellToAll('after the drain', 50);

    server.kill('SIGKILL');
    await server.end();
    expected.stored.push(...sell('without a server', 7));
    server = await startServer();
    await sellToAll('after the kill', 50);
  },
);
