// Calls whose connections break while their servers live, in virtual time.
import { ServedSession, plainCookies } from '@rserpool/pool-engine';
import { SteadyClock } from '@rserpool/pool-engine/internal';
import { CallScheduler, CallServer } from '@rserpool/rpc-engine';
import type { CallService } from '@rserpool/rpc-engine';
import { PoolWorld } from '@rserpool/virtual-network';
import { expect, test } from 'vitest';
import { newCallClient } from '../../src/call-world/new-call-client.ts';

const registrars = ['r'];

/** The servers have fixed identifiers. The method 'quiet' is a stream without items, and 'wait' never answers. */
function poolOf(serverCount: number, { hasSteadyClock } = { hasSteadyClock: true }) {
  const world = new PoolWorld({ seed: 1 });
  const seen = { server: 0, connections: 0 };
  const start = (elementId: number): void => {
    const service: CallService = {
      ...{ methods: ['quiet', 'wait'], hasMethod: () => true, newState: undefined, once: new Set() },
      run: (call) => {
        seen.server = elementId;
        if (call.method === 'quiet' && call.beginStream(false)) call.continues('live');
        return { onCancel: () => undefined, onCredit: () => undefined };
      },
    };
    world.startElement(`e${elementId}`, {
      ...{ pool: 'p', registrars, elementId },
      service: ({ host, poolHandle }) => {
        const steadyClock = hasSteadyClock ? new SteadyClock(host) : undefined;
        const settings = { host, poolHandle, elementId, seal: plainCookies, steadyClock };
        const options = { host, service, digest: String, scheduler: new CallScheduler(host, {}) };
        return {
          sessionCount: 0,
          handOverAll: () => undefined,
          accept: (association) => {
            seen.connections++;
            return new ServedSession(association, settings, (session) => new CallServer(session, options));
          },
        };
      },
    });
  };
  world.startRegistrar('r', { registrarId: 1, peers: [] });
  for (let elementId = 1; elementId <= serverCount; elementId++) start(elementId);
  const client = newCallClient(world.startUser('u', { registrars }), 'p', { silenceTimeoutMs: 5_000 });
  const session = client.session();
  world.clock.runFor(3_000);

  const faults = {
    break: () => session.home?.abort('aborted'),
    crash: () => world.kill(`e${seen.server}`),
    restart: () => {
      const { server } = seen;
      faults.crash();
      world.clock.setTimer(50, () => start(server));
    },
    stall: () => {
      const name = `e${seen.server}`;
      world.suspend(name);
      faults.break();
      world.clock.setTimer(2_000, () => world.resume(name));
    },
  };
  const call = (method: string) => {
    const made = { end: 'open' };
    session.call(
      { method },
      { onEnd: (end) => (made.end = 'failure' in end ? end.failure.message : 'done') },
    );
    world.clock.runFor(2_000);
    return made;
  };
  const inflict = (fault: keyof typeof faults, times: number): void => {
    for (let count = 0; count < times; count++) {
      faults[fault]();
      world.clock.runFor(20_000);
    }
  };
  return { world, seen, faults, call, inflict };
}

test.each([1, 3])('a stream outlasts any number of broken connections in a pool of %i', (serverCount) => {
  const { call, inflict } = poolOf(serverCount);
  const stream = call('quiet');
  inflict('break', 12);
  expect(stream.end).toBe('open');
});

test.each(['restart', 'stall'] as const)('a server that answers after a %s was lost', (fault) => {
  const { call, inflict } = poolOf(3);
  const stream = call('quiet');
  inflict(fault, 5);
  expect(stream.end).toMatch(/lost too many servers.*or the network is the cause/);
});

test('a broken connection counts if the server does not say for how long it has been running', () => {
  const { call, inflict } = poolOf(3, { hasSteadyClock: false });
  const stream = call('quiet');
  inflict('break', 5);
  expect(stream.end).toMatch(/lost too many servers/);
});

test('a call without progress ends at its fifth broken connection, and names the network', () => {
  const { call, inflict } = poolOf(3);
  const waiting = call('wait');
  inflict('break', 4);
  expect(waiting.end).toBe('open');
  inflict('break', 1);
  expect(waiting.end).toMatch(/4 of those servers kept running.*check the network/);
});

test('no server is spared for a broken connection, also without progress', () => {
  const { world, call, inflict, faults, seen } = poolOf(3);
  const made = call('wait');
  const first = seen.server;
  inflict('break', 1);
  const second = seen.server;
  faults.crash();
  world.clock.setTimer(400, () => world.kill(`e${first}`));
  world.clock.runFor(30_000);
  expect([made.end, seen.server]).toEqual(['open', 6 - first - second]);
});

test('all calls of a broken connection share one probe', () => {
  const { call, inflict, seen } = poolOf(1);
  const streams = [call('quiet'), call('quiet'), call('quiet')];
  inflict('break', 1);
  expect([streams.map(({ end }) => end), seen.connections]).toEqual([['open', 'open', 'open'], 3]);
});
