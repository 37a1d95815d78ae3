// A server is killed in the middle of a call, and the trace of the call shows what happened. Run it with
// `node examples/04-trace/main.ts`.
import { fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { context, propagation, trace } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { W3CTraceContextPropagator } from '@opentelemetry/core';
import { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace';
import type { ReadableSpan } from '@opentelemetry/sdk-trace';
import { telemetry } from '@rserpool/opentelemetry';
import { Registrar } from 'rserpool';
import { connect, serve } from 'rserpool/rpc';
import type { Call } from 'rserpool/rpc';

class Order {
  paid = 0;

  async pay({ cents }: { cents: number }, call: Call): Promise<number> {
    await call.step('charge', () => pause(100)); // stands for a bank, which would get the step's key
    return (this.paid += cents);
  }
}

const [, program = '', address] = process.argv;
if (address === undefined) await traceCall();
else {
  await serve('orders', Order, { methods: ['pay'], registrars: [address] });
  process.send?.('serving');
}

async function traceCall(): Promise<void> {
  const spans = new InMemorySpanExporter(); // others send them to Jaeger, Tempo or a vendor
  const spanProcessors = [new SimpleSpanProcessor({ exporter: spans })];
  trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors }));
  context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
  propagation.setGlobalPropagator(new W3CTraceContextPropagator());

  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
  const registrars = [registrar.asapAddress];
  process.env['RSERPOOL_KEY'] ??= randomBytes(32).toString('hex'); // the state key of both servers
  const doomed = fork(program, registrars);
  await once(doomed, 'message');
  const orders = connect<typeof Order>('orders', { registrars, around: telemetry });
  const order = orders.session();
  await order.pay({ cents: 100 });
  const next = await serve('orders', Order, {
    methods: ['pay'],
    registrars,
    around: telemetry,
  });

  spans.reset();
  const paid = order.pay({ cents: 250 });
  await pause(50);
  doomed.kill('SIGKILL');
  await paid;
  print(spans.getFinishedSpans());

  await orders.close();
  await next.drain();
  await registrar.stop();
}

/** A line for each span, below that of its parent. */
function print(
  spans: readonly ReadableSpan[],
  whole?: ReadableSpan,
  parent?: ReadableSpan,
  indent = '',
): void {
  for (const span of spans) {
    if (span.parentSpanContext?.spanId !== parent?.spanContext().spanId) continue;
    const all = whole ?? span;
    const columns = 40 / ms(all.duration);
    const before = ' '.repeat((ms(span.startTime) - ms(all.startTime)) * columns);
    const bar = before + '█'.repeat(Math.max(1, ms(span.duration) * columns));
    const title = `${indent}${['', 'server ', 'client '][span.kind] ?? ''}${span.name}`;
    const time = `${ms(span.duration).toFixed(0).padStart(4)} ms`;
    console.log(title.padEnd(24), bar.padEnd(40), time, span.attributes['error.type'] ?? '');
    print(spans, all, span, `${indent}  `);
  }
}

function ms([seconds, nanoseconds]: readonly [number, number]): number {
  return seconds * 1e3 + nanoseconds / 1e6;
}
