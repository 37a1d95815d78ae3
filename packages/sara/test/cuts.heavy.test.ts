import { expect, test } from 'vitest';
import { allCuts, CutWorld, runCut } from './cut-world.ts';
import type { Cut } from './cut-world.ts';
import { addresses } from './virtual-pair.ts';

// cuts.slow.test.ts runs all of them.
const sample = [...allCuts()]
  .map((cut, seed) => [cut, seed] as const)
  .filter(([{ active, standby }, seed]) => {
    const isOnlyBetween = [active, standby].every(({ phones, server }) => phones === 'up' && server === 'up');
    return isOnlyBetween || seed % 47 === 0;
  });

test.each(sample)('%j', async (cut, seed) => {
  expect(await runCut(cut, seed)).toEqual([]);
});

async function worldAfter(between: Cut['between']): Promise<CutWorld> {
  const world = new CutWorld('proxy', 1);
  await world.start();
  world.cutBetween(between);
  await world.runFor(20_000);
  return world;
}

test.each([
  ['process', 'up', 30],
  ['machine', 'up', 400],
  ['process', 'dropped', 900],
  ['process', 'firewalled', 900],
] as const)(
  'when the active %s dies and the link is %s, the standby serves within %i ms',
  async (how, between, limitMs) => {
    const world = await worldAfter(between);
    world.network.kill(addresses[0], how);
    await world.runFor(limitMs);
    expect(world.serving.map(({ index }) => index)).toEqual([1]);
    expect(await world.hasAudio()).toBe(true);
  },
);

test.each([
  ['dropped', 350, 0],
  ['dropped', 1_500, 0],
  ['dropped', 6_000, 0],
  ['firewalled', 1_500, 0],
  ['dropped', 10_000, 1],
  ['up', 1_500, 1],
] as const)(
  'if the link is %s, and the active dispatcher pauses for %i ms, number %i serves',
  async (between, pauseMs, winner) => {
    const world = await worldAfter(between);
    world.network.suspend(addresses[0]);
    await world.runFor(pauseMs);
    world.network.resume(addresses[0]);
    await world.runFor(2_000);
    expect(world.serving.map(({ index }) => index)).toEqual([winner]);
    expect(await world.hasAudio()).toBe(true);
  },
);

test('a dispatcher without media also takes the address back after a pause', async () => {
  const world = await worldAfter('up');
  world.isTalking = false;
  world.cutBetween('dropped');
  await world.runFor(20_000);
  world.network.suspend(addresses[0]);
  await world.runFor(1_500);
  world.network.resume(addresses[0]);
  await world.runFor(2_000);
  expect(world.serving.map(({ index }) => index)).toEqual([0]);
  expect(world.arp).toEqual({ phones: 0, server: 0 });
});

test('the standby takes over when neither media nor its probes reach the other any longer', async () => {
  const world = await worldAfter('dropped');
  world.cutBetween('firewalled');
  world.links = [{ phones: 'silent', server: 'up' }, world.links[1]];
  await world.runFor(9_000);
  expect(world.arp).toEqual({ phones: 1, server: 1 });
});

test('a standby whose carrier returns first replaces nobody while the switch forwards nothing', async () => {
  const world = await worldAfter('up');
  for (const state of ['no carrier', 'silent'] as const) {
    world.links = [
      { phones: 'no carrier', server: 'no carrier' },
      { phones: state, server: state },
    ];
    await world.runFor(3_000);
    expect(world.serving.map(({ index }) => index)).toEqual([0]);
  }
});

test('a server that stalls during a split changes no role', async () => {
  const world = await worldAfter('dropped');
  for (const server of ['silent', 'up'] as const) {
    world.links = [
      { phones: 'up', server },
      { phones: 'up', server },
    ];
    await world.runFor(3_000);
    expect(world.serving.map(({ index }) => index)).toEqual([0]);
  }
});

test('behind a firewall, the standby still waits when the calls have ended', async () => {
  const world = await worldAfter('firewalled');
  world.isTalking = false;
  await world.runFor(60_000);
  expect(world.serving.map(({ index }) => index)).toEqual([0]);
});

test.each(['dropped', 'isolated'] as const)(
  'a call that falls silent still ends while the link is %s',
  async (between) => {
    const world = await worldAfter(between);
    world.isTalking = false;
    await world.runFor(10_000);
    expect(world.hasCallEnded).toBe(true);
  },
);

test('a call that falls silent still ends after the other host has died', async () => {
  const world = await worldAfter('up');
  world.network.kill(addresses[0], 'machine');
  world.isTalking = false;
  await world.runFor(11_000);
  expect(world.hasCallEnded).toBe(true);
});

test('a request brings the servers back from a standby that no phone reaches', async () => {
  const world = await worldAfter('up');
  world.isTalking = false;
  world.links = [world.links[0], { phones: 'silent', server: 'up' }];
  world.cutBetween('isolated');
  await world.runFor(20_000);
  expect(world.arp).toEqual({ phones: 0, server: 1 });
  world.hosts[0].partnership.onRequest();
  expect(world.arp).toEqual({ phones: 0, server: 0 });
});
