import { encodeValue } from '@rserpool/rpc-engine';
import { PoolWorld } from '@rserpool/virtual-network';
import type { PoolWorldOptions } from '@rserpool/virtual-network';
import { expect, test } from 'vitest';
import { statelessCalls } from '../../src/partition-world/partition-clients.ts';
import { newCallClient } from '../../src/call-world/new-call-client.ts';

/** A priority pool in which e1 is the first choice. @returns the server that has answered a new client's first call in time */
function firstCall(
  seed: number,
  disturb: (world: PoolWorld) => void,
  { withinMs = 10_000, ...options }: Partial<PoolWorldOptions> & { withinMs?: number } = {},
): number | undefined {
  const world = new PoolWorld({ seed, network: { connectTimeoutMs: 10_000 }, ...options });
  const registrars = ['r1'];
  world.startRegistrar('r1', { registrarId: 1, peers: [] });
  for (const elementId of [1, 2, 3, 4, 5]) {
    const policy = { name: 'priority', priority: 9 - elementId } as const;
    world.startElement(`e${elementId}`, {
      pool: 'pool',
      registrars,
      elementId,
      policy,
      service: statelessCalls(world, false),
    });
  }
  const user = world.startUser('u1', { registrars, staleCacheMs: 1_000 });
  world.clock.runFor(5_000);
  disturb(world);
  const client = newCallClient(user, 'pool', { silenceTimeoutMs: 5_000 });
  let answeredBy: number | undefined;
  world.observers.push({
    onSessionMessageSent: (by, _to, { data }) => {
      if (by !== user && Buffer.from(data).includes('the token')) answeredBy = Number(by.name.slice(1));
    },
  });
  const ignore = (): void => undefined;
  client.call(
    { method: 'get', input: encodeValue(0), meta: { token: 'the token' } },
    { onItem: ignore, onLost: ignore, onEnd: ignore },
  );
  world.clock.runFor(withinMs);
  return answeredBy;
}

test.each([0, 1, 2, 3])('a first call reaches the best healthy server behind %i silent ones', (silent) => {
  const cutFirst = (world: PoolWorld): void => {
    for (let elementId = 1; elementId <= silent; elementId++) world.cut('u1', `e${elementId}`);
  };
  // A client also connects to random servers, which may or may not be the silent ones.
  const servers = [1, 2, 3, 4, 5, 6].map((seed) => firstCall(seed, cutFirst));
  expect(new Set(servers)).toEqual(new Set([silent + 1]));
});

test.each([1, 2])(
  'a first call over SCTP does not wait 300 ms for each of %i servers that were killed',
  (dead) => {
    const killFirst = (world: PoolWorld): void => {
      for (let elementId = 1; elementId <= dead; elementId++) world.kill(`e${elementId}`);
    };
    const options = { fidelity: 'rfc', withinMs: 100 } as const;
    const servers = [1, 2, 3].map((seed) => firstCall(seed, killFirst, options));
    expect(new Set(servers)).toEqual(new Set([dead + 1]));
  },
);

test('a first call waits for a first choice that is slow', () => {
  expect(firstCall(1, (world) => world.setLink('u1', 'e1', { delay: { minMs: 1_200, maxMs: 1_200 } }))).toBe(
    1,
  );
});
