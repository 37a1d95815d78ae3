// `maxDeliveryAttempts`, the count of lost servers and `maxStreams` through the public API. test/simulation/worlds/poison has the long pauses in virtual time, and
// test/faults/failure-table kills real processes.
import { once } from 'node:events';
import { until } from '@rserpool/testkit/until';
import { describe, expect, onTestFinished, test } from 'vitest';
import { startRegistrar } from '../../../pool/test/world.ts';
import type { PoolElement } from '@rserpool/pool';
import { CallError, connect, liveStream, serve, silent } from '../../src/index.ts';
import type { Call, ClientHook, ConnectOptions, ServeOptions } from '../../src/index.ts';
import { key, recordingLog } from '../calls-world.ts';

interface Server {
  /** Never resolves. */
  crash(): Promise<never>;
  readonly runs: string[];
}

const shop = {
  exportAll: (_secret: string, { context }: Call<Server>) => context.crash(),
  async soldOut(_: undefined, { context, attempt }: Call<Server>): Promise<void> {
    if (attempt === 1) await context.crash();
    throw new CallError('sold-out', 'Sold out.');
  },
  async slow(_: undefined, { context, signal }: Call<Server>): Promise<void> {
    context.runs.push('slow');
    await once(signal, 'abort');
  },
  /** Ignores its cancellation, like a handler that blocks its server. */
  hang(_: undefined, { context }: Call<Server>): Promise<never> {
    context.runs.push('hang');
    return new Promise(() => undefined);
  },
  /** The first run of each step loses its server. */
  async ship(_: undefined, call: Call<Server>): Promise<string> {
    const { runs } = call.context;
    for (const name of ['reserve', 'pay', 'pack', 'send'])
      await call.step(name, async () => {
        const isFirstRun = !runs.includes(name);
        runs.push(name);
        if (isFirstRun) await call.context.crash();
      });
    return 'shipped';
  },
  async render(_: undefined, call: Call<Server>): Promise<void> {
    await call.step('load', () => 1);
    await call.step('render', () => call.context.crash());
  },
  async *events(_: undefined, call: Call<Server>): AsyncGenerator<string> {
    liveStream(call);
    call.context.runs.push('events');
    yield 'snapshot';
    await once(call.signal, 'abort');
  },
};

async function poolOf({ restarts = true } = {}) {
  const registrars = [(await startRegistrar({ timers: {} })).asapAddress];
  const { log, logged } = recordingLog();
  const runs: string[] = [];
  const seen = { crashes: 0 };
  const start = async (more: Partial<ServeOptions<object, unknown>> = {}): Promise<PoolElement> => {
    const crash = async (): Promise<never> => {
      seen.crashes++;
      if (restarts) await start();
      await server.abort();
      return new Promise(() => undefined);
    };
    const options = { methods: Object.keys(shop), key, registrars, log: silent, context: { crash, runs } };
    const server = await serve<object>('shop', shop, { ...options, ...more });
    onTestFinished(() => server.abort());
    return server;
  };
  const newClient = (more?: ConnectOptions) => {
    const patient = { timeoutMs: 60_000, silenceTimeoutMs: 60_000 };
    const client = connect<typeof shop>('shop', { registrars, log, ...patient, ...more });
    onTestFinished(() => client.close());
    return client;
  };
  return { start, newClient, runs, seen, logged };
}

async function errorOf(call: Promise<unknown>): Promise<CallError> {
  const thrown: unknown = await call.catch((error: unknown) => error);
  if (!(thrown instanceof CallError)) throw new Error(`expected a CallError, got ${String(thrown)}`);
  return thrown;
}

describe('a call that kills its servers', () => {
  test.each([
    [2, undefined, 2],
    [2, 1, 1],
    [undefined, 3, 3],
  ])('with the limits %s and %s costs %i', async (ofClient, ofCall, servers) => {
    const { start, newClient, seen, logged } = await poolOf();
    await Promise.all([start(), start()]);
    const client = newClient({ maxDeliveryAttempts: ofClient });
    const error = await errorOf(client.exportAll('hunter2', { maxDeliveryAttempts: ofCall }));
    expect([error.code, error.serversLost, seen.crashes]).toEqual(['gave-up', servers, servers]);
    expect(error.message).toMatch(new RegExp(`${servers} servers? (was|were) lost during this call`));
    expect(error.message).not.toContain('input');
    const warnings = logged('servers lost during call');
    expect(warnings).toMatchObject([{ pool: 'shop', method: 'exportAll' }]);
    expect(String(warnings[0]?.['servers']).split(', ')).toHaveLength(Math.min(2, servers));
    expect(logged('call given up')).toMatchObject([{ pool: 'shop', method: 'exportAll' }]);
    expect(JSON.stringify(warnings)).not.toContain('hunter2');
  });

  test('costs no more if a hook retries it', async () => {
    const { start, newClient, seen } = await poolOf();
    await start();
    const client = newClient({
      maxDeliveryAttempts: 2,
      around: (_, next) => next().catch(next).catch(next),
    });
    const error = await errorOf(client.exportAll(''));
    expect([error.code, error.serversLost, seen.crashes]).toEqual(['gave-up', 2, 2]);
  });

  test('costs no more if a hook gives up on its tries before their servers are lost', async () => {
    const { start, newClient, runs } = await poolOf();
    const servers = await Promise.all([start(), start()]);
    const impatient: ClientHook = async (_, next) => {
      const runsBefore = runs.length;
      if (++tries === 3) return next();
      const hasBegun = until(() => runs.length > runsBefore);
      return Promise.race([next(), hasBegun.then(() => Promise.reject(new Error('too slow')))]);
    };
    let tries = 0;
    const retrying: ClientHook = (_, next) => next().catch(next).catch(next);
    const client = newClient({ maxDeliveryAttempts: 2, around: [retrying, impatient] });
    const failure = errorOf(client.hang());
    await until(() => tries === 3);
    await start();
    await Promise.all(servers.map((server) => server.abort()));
    expect([(await failure).code, runs]).toEqual(['gave-up', ['hang', 'hang']]);
  });

  test('costs no more if earlier steps have succeeded, and stays unfinished', async () => {
    const { start, newClient, seen } = await poolOf();
    await start();
    const error = await errorOf(newClient({ maxDeliveryAttempts: 2 }).render(undefined, { key: 'a' }));
    expect([error.code, error.unfinished, seen.crashes]).toEqual(['gave-up', true, 2]);
  });

  test('reports the losses also if it ends otherwise', async () => {
    const { start, newClient, logged } = await poolOf({ restarts: false });
    await Promise.all([start(), start()]);
    const stop = new AbortController();
    const failure = errorOf(newClient().exportAll('', { signal: stop.signal }));
    await until(() => logged('servers lost during call').length > 0);
    stop.abort();
    expect(await failure).toMatchObject({
      message: 'exportAll: the call was aborted. 2 servers were lost during this call.',
      serversLost: 2,
    });
  });
});

test("a handler's error keeps its message and its JSON, and has the losses as a property", async () => {
  const { start, newClient } = await poolOf();
  await start();
  const error = await errorOf(newClient().soldOut());
  expect([error.message, error.serversLost]).toEqual(['Sold out.', 1]);
  expect(JSON.stringify(error)).toBe('{"name":"CallError","code":"sold-out"}');
});

test('recorded steps do not restart the count, and the same call continues behind them', async () => {
  const { start, newClient, seen, runs } = await poolOf();
  await start();
  const client = newClient({ maxDeliveryAttempts: 2 });
  for (const crashes of [2, 4]) {
    const error = await errorOf(client.ship(undefined, { key: 'a' }));
    expect([error.code, error.unfinished, seen.crashes]).toEqual(['gave-up', true, crashes]);
  }
  expect(await client.ship(undefined, { key: 'a' })).toBe('shipped');
  expect(runs).toEqual(['reserve', 'reserve', 'pay', 'pay', 'pack', 'pack', 'send', 'send']);
});

test('a drain that cuts a call off is no loss', async () => {
  const { start, newClient, runs } = await poolOf();
  let server = await start();
  const stop = new AbortController();
  const failure = errorOf(newClient({ maxDeliveryAttempts: 1 }).slow(undefined, { signal: stop.signal }));
  for (let run = 1; run <= 3; run++) {
    await until(() => runs.length === run);
    const old = server;
    server = await start();
    await old.drain(500);
  }
  await until(() => runs.length === 4);
  stop.abort();
  expect(await failure).toMatchObject({ code: 'aborted', serversLost: 0 });
});

test('subscriptions that move in a deploy pass a server that is at maxStreams', async () => {
  const { start, newClient, runs } = await poolOf();
  const policy = { name: 'round-robin' } as const;
  const old = await start({ policy });
  const client = newClient();
  const readers = Array.from({ length: 20 }, () => client.events()[Symbol.asyncIterator]());
  await Promise.all(readers.map((reader) => reader.next()));
  await Promise.all([0, 0, 5, 15].map((maxStreams) => start({ policy, maxStreams })));
  await old.drain(500);
  const items = await Promise.all(readers.map(async (reader) => (await reader.next()).value as unknown));
  expect(items).toEqual(Array(20).fill('snapshot'));
  expect(runs).toHaveLength(40);
});

test.each([0, 1.5, '2', NaN])('maxDeliveryAttempts %o is rejected', async (value) => {
  const { newClient } = await poolOf();
  const options = { maxDeliveryAttempts: value as number };
  expect(() => newClient(options)).toThrow('a whole number from 1 on');
  expect(() => newClient().soldOut(undefined, options)).toThrow('a whole number from 1 on');
});
