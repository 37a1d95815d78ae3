// `maxDeliveryAttempts` and `maxStreams` in virtual time. Servers restart a second after they die.
import { CallScheduler, CallServer } from '@rserpool/rpc-engine';
import type { CallOrder, CallOutcome, CallService, ServedCall } from '@rserpool/rpc-engine';
import { ServedSession, plainCookies } from '@rserpool/pool-engine';
import { PoolWorld } from '@rserpool/virtual-network';
import { describe, expect, test } from 'vitest';
import { newCallClient } from '../../src/call-world/new-call-client.ts';

const registrars = ['r'];

interface PoolOptions {
  readonly maxDeliveryAttempts?: number | undefined;
  /** One entry for each server. The client prefers the earlier ones. */
  readonly maxStreams?: readonly number[];
}

function poolOf({ maxDeliveryAttempts, maxStreams = [9, 9, 9] }: PoolOptions) {
  const world = new PoolWorld({ seed: 1 });
  const runs: { method: string; server: string }[] = [];
  const killers: string[] = [];
  const connections = new Map<string, CallServer[]>();
  const crash = (name: string): void => {
    world.kill(name, 'process');
    world.clock.setTimer(1_000, () => start(name));
  };
  const run = (call: ServedCall, server: string): void => {
    const later = (delayMs: number, act: () => void): unknown => call.host.setTimer(delayMs, act);
    const kill = (): void => {
      killers.push(call.method);
      crash(server);
    };
    const yieldForEver = (): unknown => later(1_000, () => call.item('event') && yieldForEver());
    runs.push({ method: call.method, server });
    if (call.method === 'get') later(20, () => call.done('got'));
    else if (call.method === 'kill') later(10, kill);
    else if (call.method === 'killSlowly') later(100_000, kill);
    else if (call.method !== 'wait' && call.beginStream(false)) {
      call.continues('live');
      if (call.method === 'busy') yieldForEver();
      if (call.method === 'yieldAndKill') later(10, () => call.item('snapshot') && later(50, kill));
    }
  };
  const start = (name: string): void => {
    const index = Number(name.slice(1));
    const service: CallService = {
      methods: ['get', 'wait', 'kill', 'killSlowly', 'quiet', 'busy', 'yieldAndKill'],
      hasMethod: () => true,
      newState: () => ({}),
      once: new Set(),
      run: (call) => {
        run(call, name);
        return { onCancel: () => undefined, onCredit: () => undefined };
      },
    };
    connections.set(name, []);
    world.startElement(name, {
      ...{ pool: 'p', registrars, policy: { name: 'priority', priority: 100 - index } },
      service: ({ host, poolHandle, seal }) => {
        const scheduler = new CallScheduler(host, { maxStreams: maxStreams[index] ?? 0 });
        const keys = [{ fingerprint: 'only', seal }] as const;
        const sealing = { poolHandle, keys, wallClockMs: () => host.nowMs(), maxTokenAgeMs: Infinity };
        return {
          sessionCount: 0,
          handOverAll: () => connections.get(name)?.forEach((server) => server.leave()),
          accept: (association) =>
            new ServedSession(association, { host, poolHandle, seal: plainCookies }, (session) => {
              const server = new CallServer(session, { host, service, digest: String, scheduler, sealing });
              connections.get(name)?.push(server);
              return server;
            }),
        };
      },
    });
  };
  world.startRegistrar('r', { registrarId: 1, peers: [] });
  for (const index of maxStreams.keys()) start(`e${index}`);
  const user = world.startUser('u', { registrars });
  const client = newCallClient(user, 'p', { silenceTimeoutMs: 5_000, maxDeliveryAttempts });
  const session = client.session();
  world.clock.runFor(3_000);

  const call = (method: string, more?: Partial<CallOrder>) => {
    const made = { end: 'open' as unknown };
    const onEnd = (end: CallOutcome): void => {
      made.end = 'failure' in end ? end.failure.code : Reflect.get(end, 'result');
    };
    const pending = session.call({ method, ...more }, { onEnd, onItem: () => pending.giveCredit(1e9) });
    return Object.assign(made, { pending });
  };
  const lastServer = (): string => runs.at(-1)?.server ?? '';
  const after = (delayMs: number, fault: 'crash' | 'drain'): void => {
    world.clock.runFor(delayMs);
    const name = lastServer();
    const element = world.process(name);
    if (fault === 'crash') crash(name);
    else if (element?.kind === 'element') {
      element.drain();
      world.clock.setTimer(1_000, () => crash(name));
    }
    world.clock.runFor(3_000);
  };
  return { world, runs, killers, call, after, lastServer };
}

describe('a call that kills its servers', () => {
  test.each([
    ['kill', undefined, 5],
    ['kill', 1, 1],
    ['kill', 2, 2],
    ['kill', 7, 7],
    ['killSlowly', 2, 2],
    ['yieldAndKill', 2, 2],
  ])('%s with maxDeliveryAttempts %s costs %i', (method, maxDeliveryAttempts, servers) => {
    const { world, call, killers } = poolOf({ maxDeliveryAttempts });
    const killer = call(method);
    world.clock.runFor(300_000);
    expect([killer.end, killers.length, killer.pending.lossCounts?.total]).toEqual([
      'gave-up',
      servers,
      servers,
    ]);
  });

  test("has its own limit in place of the client's", () => {
    const { world, call, killers } = poolOf({ maxDeliveryAttempts: 2 });
    call('kill', { maxDeliveryAttempts: 1 });
    world.clock.runFor(10_000);
    call('kill', { maxDeliveryAttempts: 3 });
    world.clock.runFor(10_000);
    expect(killers).toHaveLength(4);
  });

  test('does not hide behind the subscriptions of its session, and spares the calls behind it', () => {
    const { world, call, killers } = poolOf({ maxDeliveryAttempts: 2 });
    const calls = ['quiet', 'quiet', 'get', 'kill', 'get', 'get'].map((method) => call(method));
    world.clock.runFor(60_000);
    expect(killers).toHaveLength(2);
    expect(calls.map(({ end }) => end)).toEqual(['gave-up', 'gave-up', 'got', 'gave-up', 'got', 'got']);
  });
});

describe('with maxDeliveryAttempts 2', () => {
  test.each(['quiet', 'busy'])(
    'a %s subscription survives any number of crashes a minute apart',
    (method) => {
      const { call, after, runs } = poolOf({ maxDeliveryAttempts: 2 });
      const stream = call(method);
      for (let crash = 0; crash < 8; crash++) after(62_000, 'crash');
      expect([stream.end, runs.length, stream.pending.lossCounts?.total]).toEqual(['open', 9, 8]);
      after(50_000, 'crash');
      expect(stream.end).toBe('open');
      after(50_000, 'crash');
      expect(stream.end).toBe('gave-up');
    },
  );

  test('the minute of a subscription adds up over drains, which do not count', () => {
    const { call, after, runs } = poolOf({ maxDeliveryAttempts: 2 });
    const stream = call('quiet');
    after(1_000, 'crash');
    for (let drain = 0; drain < 4; drain++) after(15_000, 'drain');
    after(1_000, 'crash');
    expect([stream.end, runs.length, stream.pending.lossCounts?.total]).toEqual(['open', 7, 2]);
  });

  test('the time without a server is no part of that minute', () => {
    const { world, call, killers } = poolOf({ maxDeliveryAttempts: 2, maxStreams: [9] });
    const stream = call('yieldAndKill');
    world.clock.runFor(500);
    world.cut('e0', 'u');
    world.clock.runFor(120_000);
    world.heal('e0', 'u');
    world.clock.runFor(60_000);
    expect([stream.end, killers.length]).toEqual(['gave-up', 2]);
  });

  test('a call that is no stream counts each loss, however far apart', () => {
    const { call, after } = poolOf({ maxDeliveryAttempts: 2 });
    const slow = call('wait');
    after(100_000, 'crash');
    after(100_000, 'crash');
    expect(slow.end).toBe('gave-up');
  });
});

test.each(['quiet', 'busy'])('by default, a %s subscription ends at its fifth crash in a row', (method) => {
  const { call, after } = poolOf({});
  const stream = call(method);
  for (let crash = 0; crash < 4; crash++) after(20_000, 'crash');
  expect(stream.end).toBe('open');
  after(20_000, 'crash');
  expect(stream.end).toBe('gave-up');
});

describe('a stream that meets maxStreams', () => {
  test.each(['crash', 'drain'] as const)('finds the only server with room among 30 after a %s', (fault) => {
    const maxStreams = [1, ...Array<number>(28).fill(0), 1];
    const { world, call, after, lastServer } = poolOf({ maxDeliveryAttempts: 2, maxStreams });
    const stream = call('quiet');
    after(1_000, fault);
    world.clock.runFor(10_000);
    expect(stream.end).toBe('open');
    expect(['e29', 'e0']).toContain(lastServer());
  });

  test("takes its session's other streams to a server that has room for all", () => {
    const { call, after, runs } = poolOf({ maxStreams: [2, 1, 1, 2] });
    const streams = [call('quiet'), call('busy')];
    after(1_000, 'drain');
    expect(streams.map(({ end }) => end)).toEqual(['open', 'open']);
    expect(runs.slice(-2).map(({ server }) => server)).toEqual(['e3', 'e3']);
  });

  test('fails alone, after one round, if no server has room', () => {
    const { call, after, runs } = poolOf({ maxStreams: [2, 1, 1] });
    const streams = [call('quiet'), call('busy')];
    after(1_000, 'drain');
    expect(streams.map(({ end }) => end)).toEqual(['open', 'overloaded']);
    expect(runs.filter(({ method }) => method === 'busy')).toHaveLength(4);
  });

  test('returns to the server with the most room, if none has room for all streams of its session', () => {
    const { call, after, lastServer } = poolOf({ maxStreams: [3, 0, 1, 2, 0] });
    const streams = [call('quiet'), call('busy'), call('quiet')];
    after(1_000, 'drain');
    expect([...streams.map(({ end }) => end), lastServer()]).toEqual(['open', 'open', 'overloaded', 'e3']);
  });

  test('runs once if it is a first call', () => {
    const { world, call, runs } = poolOf({ maxStreams: [0, 1] });
    const stream = call('quiet');
    world.clock.runFor(5_000);
    expect([stream.end, runs.length]).toEqual(['overloaded', 1]);
  });
});
