import { CauseCode, textFromBytes } from '@rserpool/wire';
import { describe, expect, it } from 'vitest';
import { realPool, startElement } from '../pool-element/registrar-pool.ts';
import { AsapClient, echoPool } from './support/asap-client.ts';
import { RegistrarWorld, viewOf } from './support/registrar-world.ts';

const logged = (world: RegistrarWorld, event: string): string[] =>
  world.network.logEntries.filter((entry) => entry.event === event).map(({ level }) => level);
const isolated = (world: RegistrarWorld): boolean[] =>
  world.registrars.map(({ engine }) => engine.isIsolated);

describe('a registrar without peers', () => {
  it('warns once when it is cut off, stays ready, and says when that is over', () => {
    const world = new RegistrarWorld();
    world.mesh(3);
    world.cut('r1', 'r2');
    world.clock.runFor(20_000);
    expect(isolated(world)).toEqual([false, false, false]);
    world.cut('r1', 'r3');
    world.clock.runFor(10_000);
    expect(isolated(world)).toEqual([true, false, false]);
    world.clock.runFor(120_000);
    expect(logged(world, 'no peer can be reached')).toEqual(['warn']);
    expect(world.registrars[0]?.engine.isReady).toBe(true);
    world.heal('r1', 'r3');
    world.clock.runFor(20_000);
    expect(isolated(world)).toEqual([false, false, false]);
    expect(logged(world, 'a peer can be reached again')).toEqual(['info']);
  });

  it.each([
    { peers: [], isIsolated: false },
    { peers: ['r1'], isIsolated: false },
    { peers: ['name:self'], isIsolated: false },
    { peers: ['r1', 'r2'], isIsolated: true },
    { peers: ['name:unknown'], isIsolated: true },
  ])('started with the peers $peers: isolated is $isIsolated', ({ peers, isIsolated }) => {
    const world = new RegistrarWorld();
    world.names.set('name:self', ['r1']);
    world.registrar('r1', 1, { peers });
    world.clock.runFor(15_000);
    expect(isolated(world)).toEqual([isIsolated]);
    expect(logged(world, 'no peer can be reached')).toHaveLength(Number(isIsolated));
  });

  it('misses a peer that it was not configured with', () => {
    const world = new RegistrarWorld();
    world.registrar('r1', 1);
    const other = world.registrar('r2', 2, { peers: ['r1'] });
    world.clock.runFor(10_000);
    world.kill(other);
    world.clock.runFor(10_000);
    expect(isolated(world)).toEqual([true]);
  });
});

describe('servers of one pool with two policies', () => {
  it.each([1, 2, 3])(
    'after a partition the registrars warn, and agree once one has gone (seed %i)',
    (seed) => {
      const world = new RegistrarWorld(seed);
      const engines = world.mesh(2).map(({ engine }) => engine);
      world.cut('r1', 'r2');
      world.clock.runFor(15_000);
      startElement(world, 'e1', ['r1'], { elementId: 1 });
      const other = startElement(world, 'e2', ['r2'], { elementId: 2, policy: { name: 'random' } });
      world.clock.runFor(5_000);
      world.heal('r1', 'r2');
      world.clock.runFor(110_000);
      expect(logged(world, 'element of a peer refused')).toEqual(['warn', 'warn', 'warn', 'warn']);
      other.stop();
      world.clock.runFor(12_000);
      expect(engines.map(viewOf)).toEqual([['real pool/1@1'], ['real pool/1@1']]);
    },
  );

  it('a server that is rejected for minutes fills no log, and returns', () => {
    const world = new RegistrarWorld();
    const before = world.mesh(2);
    const old = startElement(world, 'e1', ['r1', 'r2'], { elementId: 1 });
    world.clock.runFor(1_000);
    for (const registrar of before) world.kill(registrar);
    for (const { address } of before) world.cut('e1', address);
    const engines = world.mesh(2).map(({ engine }) => engine);
    const next = startElement(world, 'e2', ['r1'], { elementId: 2, policy: { name: 'random' } });
    world.clock.runFor(1_000);
    for (const { address } of before) world.heal('e1', address);
    world.clock.runFor(170_000);
    expect(old.state.phase).toBe('rejected');
    expect(logged(world, 'registration rejected').length).toBeLessThanOrEqual(6);
    expect(logged(world, 'home registrar').filter((level) => level === 'info').length).toBeLessThanOrEqual(6);
    next.stop();
    world.clock.runFor(4_000);
    expect(engines.map(({ handlespace }) => handlespace.pool(realPool)?.policyName)).toEqual([
      'round-robin',
      'round-robin',
    ]);
  });
});

it.each([true, false])(
  'a full registrar names its limit only to elements with our extensions: %s',
  (isOurs) => {
    const world = new RegistrarWorld();
    world.mesh(1, { limits: { maxElementsPerPool: 1 } });
    const client = new AsapClient(world, 'e1', 'r1');
    client.register(1);
    const request = { type: 'registration', poolHandle: echoPool, element: client.element(2) } as const;
    client.exchange(isOurs ? { ...request, wantsRegistrars: true } : request);
    const [cause] = client.all('registration-response')[1]?.causes ?? [];
    expect(cause?.code).toBe(CauseCode.lackOfResources);
    expect(textFromBytes(cause?.data ?? new Uint8Array())).toMatch(
      isOurs ? /at most 1 elements in a pool/ : /^$/,
    );
  },
);

it('each side of a partition offers its own primary, until the network heals', () => {
  const world = new RegistrarWorld();
  world.mesh(2);
  for (const side of [1, 2])
    startElement(world, `e${side}`, [`r${side}`], {
      elementId: side,
      policy: { name: 'priority', priority: side },
    });
  const offers = () =>
    [1, 2].map((side) => {
      const client = new AsapClient(world, `u${side}`, `r${side}`);
      return client.exchange({ type: 'handle-resolution', poolHandle: realPool, subscribe: false });
    });
  const listOf = (...ids: number[]) => [{ elements: ids.map((elementId) => ({ elementId })) }];
  world.clock.runFor(5_000);
  expect(offers()).toMatchObject([listOf(2, 1), listOf(2, 1)]);

  for (const left of ['r1', 'e1']) for (const right of ['r2', 'e2']) world.cut(left, right);
  world.clock.runFor(60_000);
  expect(offers()).toMatchObject([listOf(1), listOf(2)]);

  for (const left of ['r1', 'e1']) for (const right of ['r2', 'e2']) world.heal(left, right);
  world.clock.runFor(60_000);
  expect(offers()).toMatchObject([listOf(2, 1), listOf(2, 1)]);
});
