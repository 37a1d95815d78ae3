import { metrics, SpanKind, trace } from '@opentelemetry/api';
import {
  AggregationTemporality,
  InMemoryMetricExporter,
  MeterProvider,
  PeriodicExportingMetricReader,
} from '@opentelemetry/sdk-metrics';
import { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } from '@opentelemetry/sdk-trace-node';
import type { ReadableSpan } from '@opentelemetry/sdk-trace-node';
import { CallError, connect, serve, silent } from 'rserpool/rpc';
import type { Call, Pool } from 'rserpool/rpc';
import { afterAll, afterEach, expect, onTestFinished, test } from 'vitest';
import { TestProcess } from '../../rpc/test/process.ts';
import { startRegistrar } from '../../pool/test/world.ts';
import { telemetry } from '../src/index.ts';

const spans = new InMemorySpanExporter();
new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(spans)] }).register();
const measured = new InMemoryMetricExporter(AggregationTemporality.DELTA);
const reader = new PeriodicExportingMetricReader({ exporter: measured, exportIntervalMillis: 1e9 });
metrics.setGlobalMeterProvider(new MeterProvider({ readers: [reader] }));
afterEach(() => {
  spans.reset();
  measured.reset();
});
afterAll(async () => {
  trace.disable();
  metrics.disable();
  await reader.shutdown();
});

const key = 'ab'.repeat(32);
const methods = ['add', 'each'] as const;

class Order {
  apples = 0;

  add({ apples }: { apples: number; forMs?: number }): { apples: number } {
    if (apples > 100) throw new CallError('sold-out', 'not so many');
    this.apples += apples;
    trace.getTracer('shop').startSpan('query').end();
    return { apples: this.apples };
  }

  async *each(): AsyncGenerator<number> {
    for (let number = 0; number < this.apples; number++) yield await Promise.resolve(number);
    trace.getTracer('shop').startSpan('last query').end();
  }
}

async function serveHere(registrars: readonly string[]): Promise<void> {
  const server = await serve('Orders', Order, { registrars, key, methods, around: telemetry });
  onTestFinished(() => server.abort());
}

function open(registrars: readonly string[]): ReturnType<Pool<typeof Order>['session']> {
  const orders = connect<typeof Order>('Orders', { registrars, around: telemetry });
  onTestFinished(() => orders.close());
  return orders.session();
}

/** Each span below its parent, in the order in which they ended. */
function tree(parent?: ReadableSpan): unknown[] {
  return spans
    .getFinishedSpans()
    .filter(({ parentSpanContext }) => parentSpanContext?.spanId === parent?.spanContext().spanId)
    .map((span) => {
      const error = span.attributes['error.type'];
      const name = `${SpanKind[span.kind]} ${span.name}${error === undefined ? '' : `: ${String(error)}`}`;
      const children = tree(span);
      return children.length === 0 ? name : [name, ...children];
    });
}

/** Numbers of calls or failovers by the name of the metric and what tells them apart. */
async function counts(): Promise<Readonly<Record<string, number>>> {
  await reader.forceFlush();
  const all = measured
    .getMetrics()
    .flatMap(({ scopeMetrics }) => scopeMetrics.flatMap((scope) => scope.metrics));
  return Object.fromEntries(
    all.flatMap(({ descriptor, dataPoints }) =>
      dataPoints.map(({ attributes, value }) => [
        [descriptor.name, attributes['rpc.method'], attributes['error.type'] ?? attributes['rserpool.reason']]
          .filter((part) => part !== undefined)
          .join(' '),
        typeof value === 'number' ? value : value.count,
      ]),
    ),
  );
}

test('the trace of a call shows the server that was killed, the failover, and the server that did the work', async () => {
  const registrars = [(await startRegistrar()).asapAddress];
  const doomed = new TestProcess('order-server', { registrars, key });
  await doomed.report();
  const order = open(registrars);
  await order.add({ apples: 1 });
  await serveHere(registrars);
  spans.reset();
  const sum = order.add({ apples: 1, forMs: 60_000 });
  await doomed.report();
  doomed.kill('SIGKILL');
  expect(await sum).toEqual({ apples: 2 });
  expect(tree()).toEqual([
    [
      'INTERNAL call Orders/add',
      'CLIENT Orders/add: lost',
      'INTERNAL failover',
      ['CLIENT Orders/add', ['SERVER Orders/add', 'INTERNAL query']],
    ],
  ]);
  expect(await counts()).toEqual({
    'rpc.client.call.duration Orders/add': 2,
    'rpc.server.call.duration Orders/add': 1,
    'rserpool.client.calls_in_flight Orders/add': 0,
    'rserpool.client.call_losses Orders/add lost': 1,
    'rserpool.client.failover.duration Orders/add lost': 1,
    'rserpool.server.calls_in_flight Orders/add': 0,
  });
});

test('errors are counted by their code, and a stream lasts until its end', async () => {
  const registrars = [(await startRegistrar()).asapAddress];
  await serveHere(registrars);
  const order = open(registrars);
  await expect(order.add({ apples: 101 })).rejects.toMatchObject({ code: 'sold-out' });
  await order.add({ apples: 3 });
  for (const name of ['rpc.status_code', 'rpc.response.status_code']) {
    const sent = spans.getFinishedSpans().filter(({ kind }) => kind === SpanKind.CLIENT);
    expect(sent.map(({ attributes }) => attributes[name])).toEqual(['sold-out', 'ok']);
  }
  spans.reset();
  const numbers: number[] = [];
  for await (const number of order.each()) numbers.push(number);
  expect(numbers).toEqual([0, 1, 2]);
  expect(tree()).toEqual([
    ['INTERNAL call Orders/each', ['CLIENT Orders/each', ['SERVER Orders/each', 'INTERNAL last query']]],
  ]);
  expect(await counts()).toMatchObject({
    'rpc.client.call.duration Orders/add': 1,
    'rpc.client.call.duration Orders/add sold-out': 1,
    'rpc.server.call.duration Orders/add sold-out': 1,
    'rpc.server.call.duration Orders/each': 1,
  });
});

test('each step has a span, unless it is only replayed', async () => {
  const registrars = [(await startRegistrar()).asapAddress];
  const query = (): void => trace.getTracer('shop').startSpan('query').end();
  let charges = 0;
  class Cart {
    async pay(_: undefined, call: Call): Promise<string> {
      await Promise.all([call.step('quote', query), call.step('reserve', query)]);
      await call.step('charge', () => {
        if (++charges === 1) throw new RangeError('the bank is away');
      });
      const lines = call.stream('print', function* () {
        yield 'paid';
        query();
      });
      let receipt = '';
      for await (const line of lines) receipt += line;
      return receipt;
    }
  }
  const server = await serve('Carts', Cart, {
    registrars,
    key,
    methods: ['pay'],
    around: telemetry,
    log: silent,
  });
  onTestFinished(() => server.abort());
  await using carts = connect<typeof Cart>('Carts', { registrars });
  const cart = carts.session();
  await expect(cart.pay()).rejects.toMatchObject({ code: 'unfinished' });
  expect(await cart.pay()).toBe('paid');
  expect(tree()).toEqual([
    [
      'SERVER Carts/pay: unfinished',
      ['INTERNAL step quote', 'INTERNAL query'],
      ['INTERNAL step reserve', 'INTERNAL query'],
      'INTERNAL step charge: RangeError',
    ],
    ['SERVER Carts/pay', 'INTERNAL step charge', ['INTERNAL step print', 'INTERNAL query']],
  ]);
  const names = spans.getFinishedSpans().flatMap(({ attributes }) => attributes['rserpool.step'] ?? []);
  expect(names).toEqual(['quote', 'reserve', 'charge', 'charge', 'print']);
});

test('a call without a trace does not join the span in which its server was started', async () => {
  const { asapAddress } = await startRegistrar();
  const registrars = [asapAddress];
  const listen = asapAddress.startsWith('tls:') ? 'tls://127.0.0.1:0' : 'tcp://127.0.0.1:0';
  const options = { registrars, key, methods, around: telemetry, listen };
  const server = await trace
    .getTracer('shop')
    .startActiveSpan('start', () => serve('Orders', Order, options));
  onTestFinished(() => server.abort());
  await using orders = connect<typeof Order>('Orders', { registrars });
  await orders.session().add({ apples: 1 });
  expect(tree()).toEqual([['SERVER Orders/add', 'INTERNAL query']]);
});
