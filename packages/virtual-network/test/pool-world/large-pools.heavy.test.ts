// Clients that follow a whole pool, with the real codec between them and their registrars.
import { defaultRegistrarLimits } from '@rserpool/pool-engine';
import type { PoolUserEngineOptions, RegistrarLimits } from '@rserpool/pool-engine';
import { poolHandle } from '@rserpool/wire';
import type { Labels, Policy } from '@rserpool/wire';
import { expect, test } from 'vitest';
import { PoolWorld } from '../../src/pool-world/pool-world.ts';

const pool = poolHandle('web');

interface Setting {
  readonly size: number;
  readonly policy?: Policy;
  readonly labels?: Labels;
  readonly addressCount?: number;
  readonly limits?: Partial<RegistrarLimits>;
  readonly user?: Omit<PoolUserEngineOptions, 'registrars'>;
}

function startRegistrar(world: PoolWorld, registrarId: number, setting: Setting): void {
  const { size, policy = { name: 'round-robin' }, labels, addressCount = 1, limits = {} } = setting;
  const { engine } = world.startRegistrar(`r${registrarId}`, { registrarId, peers: [], limits });
  for (let elementId = 1; elementId <= size; elementId++) {
    const addresses = Array.from({ length: addressCount }, (_, path) => `2001:db8:${path + 1}::${elementId}`);
    const zone = elementId % 2 === 0 ? 'even' : 'odd';
    engine.handlespace.register(pool, {
      elementId,
      homeRegistrarId: registrarId,
      registrationLifeMs: 1_000_000,
      userTransport: { protocol: 'sctp', port: 7, use: 'data-control', addresses },
      policy,
      description: { labels: { host: `web-7d9f8b6c5d-${elementId}`, version: '2027.1.0', zone, ...labels } },
    });
  }
}

function follow(setting: Setting) {
  const world = new PoolWorld({ seed: 1, fidelity: 'rfc' });
  startRegistrar(world, 1, setting);
  const options = { subscribe: true, items: Infinity, withLabels: true, ...setting.user };
  const { engine } = world.startUser('u', { registrars: ['r1'], ...options });
  engine.refresh(pool, () => undefined);
  world.clock.runFor(3_000);
  const outcome = () => ({
    known: new Set(engine.members(pool).map(({ element }) => element.elementId)).size,
    isWhole: engine.hasWholeList(pool),
    warnings: world.network.logEntries.filter(({ event }) => event === 'server list truncated').length,
  });
  return { world, engine, outcome };
}

test.each<Setting>([
  { size: 128 },
  { size: 129 },
  { size: 500, policy: { name: 'random' } },
  { size: 500, policy: { name: 'weighted-round-robin', weight: 3 } },
  { size: 500, policy: { name: 'weighted-random', weight: 3 } },
  { size: 500, policy: { name: 'least-used', load: 9 } },
  { size: 500, policy: { name: 'randomized-least-used', load: 9 } },
  { size: 500, limits: { resolutionItems: 500 } },
  { size: 1_024, addressCount: 8, labels: { note: 'x'.repeat(450) } },
])('all of $size servers are known (%#)', (setting) => {
  expect(follow(setting).outcome()).toEqual({ known: setting.size, isWhole: true, warnings: 0 });
});

test('an update of a subscription arrives as one list', () => {
  const { world, engine } = follow({ size: 500 });
  const sizes: number[] = [];
  world.observers.push({
    onEvent(_by, { type }) {
      if (type === 'pool-changed') sizes.push(engine.members(pool).length);
    },
  });
  world.startElement('e', { pool: 'web', registrars: ['r1'] });
  world.clock.runFor(3_000);
  expect(sizes).toEqual([501]);
});

test.each<[Setting, number]>([
  [{ size: 1_025 }, 1_024],
  [{ size: 1_025, limits: { resolutionItems: Infinity } }, 1_024],
  [{ size: 500, limits: defaultRegistrarLimits }, 128],
  [{ size: 9, limits: { resolutionItems: 4 } }, 4],
])('registrar and client each warn once of a truncated list (%#)', (setting, known) => {
  const { world, outcome } = follow(setting);
  world.startElement('e', { pool: 'web', registrars: ['r1'] });
  world.clock.runFor(3_000);
  expect(outcome()).toEqual({ known, isWhole: false, warnings: 2 });
});

test('a small limit of buffers truncates the list, and does not end the connection', () => {
  const { outcome } = follow({ size: 1_000, limits: { maxBufferedBytes: 100_000 } });
  expect(outcome()).toMatchObject({ isWhole: false, warnings: 2 });
  expect(outcome().known).toBeGreaterThan(128);
});

test('a client that asks for a number keeps the limit of 128', () => {
  const { outcome } = follow({ size: 500, user: { items: 300 } });
  expect(outcome()).toEqual({ known: 128, isWhole: undefined, warnings: 0 });
});

test('servers without the required labels do not make a list truncated', () => {
  const selector = { required: { zone: 'even' }, preferred: {} };
  const { outcome } = follow({ size: 2_048, user: { selector } });
  expect(outcome()).toEqual({ known: 1_024, isWhole: true, warnings: 0 });
});

test('the count of preferred servers applies to the joined list', () => {
  const selector = { required: {}, preferred: { zone: 'even' } };
  const { engine } = follow({ size: 1_000, addressCount: 8, user: { selector, withLabels: false } });
  const preferred = engine.members(pool).filter(({ element }) => element.description !== undefined);
  expect(preferred.map(({ element }) => element.elementId % 2)).toEqual(new Array(500).fill(0));
});

test('a client gets the whole list of another registrar if its own has lost the pool', () => {
  const world = new PoolWorld({ seed: 1, fidelity: 'rfc' });
  startRegistrar(world, 1, { size: 0 });
  const { engine } = world.startUser('u', { registrars: ['r1', 'r2'], items: Infinity, withLabels: true });
  world.clock.runFor(3_000);
  startRegistrar(world, 2, { size: 500 });
  engine.refresh(pool, () => undefined);
  world.clock.runFor(3_000);
  expect(engine.members(pool).map(({ standing }) => standing)).toEqual(new Array(500).fill('unconfirmed'));
});
