// A gateway's `maxDeliveryAttempts`, for browsers and for plain JSON.
import { until } from '@rserpool/testkit/until';
import type { Call } from 'rserpool/rpc';
import { connect } from 'rserpool/rpc/browser';
import { expect, test } from 'vitest';
import { GatewayMetrics } from '../src/index.ts';
import { shopOf } from './front-door.ts';

const patient = { timeoutMs: 60_000, silenceTimeoutMs: 60_000 };

interface Host {
  crash(): Promise<never>;
}

const service = {
  exportAll: (_secret: string, { context }: Call<Host>) => context.crash(),
};

async function started(maxDeliveryAttempts: number) {
  const seen = { crashes: 0, warnings: [] as unknown[], beforeCrash: (): unknown => undefined };
  const crash = async (): Promise<never> => {
    await seen.beforeCrash();
    const victim = server;
    seen.crashes++;
    server = await shop.startServer();
    await victim.abort();
    return new Promise(() => undefined);
  };
  const shop = await shopOf(service, { context: { crash } as never });
  let { server } = shop;
  const metrics = new GatewayMetrics([]);
  const url = await shop.startGateway({
    metrics,
    maxDeliveryAttempts,
    publicPools: ['shop'],
    log(_level, event, fields) {
      if (event === 'servers lost during call') seen.warnings.push(fields);
    },
  });
  return { url, seen, metrics };
}

test.each([
  [1, 1],
  [2, 2],
])("a browser's call with the limit %s costs %i servers", async (limit, servers) => {
  const { url, seen } = await started(limit);
  const call = connect<typeof service>(`${url}/calls/shop`, patient).exportAll('hunter2');
  await expect(call).rejects.toMatchObject({ code: 'gave-up', serversLost: servers });
  expect(seen.crashes).toBe(servers);
  expect(seen.warnings).toMatchObject([{ pool: 'shop', method: 'exportAll' }]);
  expect(JSON.stringify(seen.warnings)).not.toContain('hunter2');
});

test('the count continues when a browser repeats its request', async () => {
  const { url, seen } = await started(2);
  const requests: string[] = [];
  let deliveries = 0;
  /** Cuts each response off behind the frame that reports a loss. */
  const cutting = async (to: string, init: RequestInit): Promise<Response> => {
    if (!(init.body as string).includes('"input"')) return fetch(to, init); // a lookup
    requests.push(init.body as string);
    const response = await fetch(to, init);
    const cut = new TransformStream<Uint8Array, Uint8Array>({
      async transform(chunk, output) {
        output.enqueue(chunk);
        if (!Buffer.from(chunk).includes('"losses"') || requests.length === 2) return;
        await until(() => deliveries === 2 * requests.length);
        output.terminate();
      },
    });
    return new Response(response.body?.pipeThrough(cut), response);
  };
  // Each request kills one server, and then hangs at the next.
  seen.beforeCrash = () => (++deliveries % 2 === 0 ? new Promise(() => undefined) : undefined);
  const call = connect<typeof service>(`${url}/calls/shop`, { ...patient, fetch: cutting }).exportAll('');
  await expect(call).rejects.toMatchObject({ code: 'gave-up', serversLost: 2 });
  expect([seen.crashes, requests.length]).toEqual([2, 2]);
});

test.each([
  [{ maxDeliveryAttempts: 9 }, 200, 2],
  [{ losses: { total: 0, recent: 0, carriedMs: 59_999 } }, 200, 2],
  [{ losses: { total: 0, recent: -9, carriedMs: 0 } }, 400, 0],
  [{ losses: { total: 1, recent: 1, carriedMs: 0, survivor: 7 } }, 400, 0],
  [{ losses: null }, 400, 0],
])('a request with %o cannot raise the limit', async (more, status, crashes) => {
  const { url, seen } = await started(2);
  const response = await fetch(`${url}/calls/shop/exportAll`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/vnd.rserpool.call+json' },
    body: JSON.stringify({ id: 'a', run: 'b', tries: 0, input: '""', ...more }),
  });
  await response.text();
  expect([response.status, seen.crashes]).toEqual([status, crashes]);
});

test('a plain JSON call gets the number of lost servers, and the metrics name its method', async () => {
  const { url, seen, metrics } = await started(2);
  const response = await fetch(`${url}/pools/shop/exportAll`, { method: 'POST', body: '""' });
  expect([response.status, seen.crashes]).toEqual([502, 2]);
  expect(await response.json()).toMatchObject({ error: { code: 'gave-up', serversLost: 2 } });
  const samples = [...metrics.registry.texts()].flat().join('');
  expect(samples).toContain('rserpool_gateway_call_losses_total{pool="shop",method="exportAll"} 2');
  expect(samples).toContain('rserpool_gateway_calls_given_up_total{pool="shop",method="exportAll"} 1');
});

test('a browser takes the server that has survived its losses to its next request, which spares it', async () => {
  let deliveries = 0;
  const shop = await shopOf(service, { context: { crash: () => 'done' } as never });
  const other = await shop.startServer();
  const url = await shop.startGateway({ publicPools: ['shop'] });
  const losses = { total: 2, recent: 2, carriedMs: 0, survivor: { elementId: shop.server.id, outlived: 2 } };
  /** The first request meets a gateway that reports two losses, and then drains. */
  const fetchVia = (to: string, init: RequestInit): Promise<Response> => {
    const frame = `data:${JSON.stringify({ losses, draining: true })}\n\n`;
    const headers = { 'Content-Type': 'text/event-stream' };
    return deliveries++ % 2 === 0 ? Promise.resolve(new Response(frame, { headers })) : fetch(to, init);
  };
  const page = connect<typeof service>(`${url}/calls/shop`, { ...patient, fetch: fetchVia });
  for (let call = 0; call < 6; call++) await page.exportAll('');
  expect([deliveries, shop.server.sessions.size, other.sessions.size]).toEqual([12, 0, 1]);
});
