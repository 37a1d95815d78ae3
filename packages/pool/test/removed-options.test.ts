import { afterEach, expect, test, vi } from 'vitest';
import { PoolElement, PoolUser, Registrar, silent } from '../src/index.ts';

afterEach(() => void vi.unstubAllEnvs());

const loopback = { asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent };
const server = {
  pool: 'P',
  commits: false,
  serve: () => undefined,
  registrars: ['127.0.0.1:1'],
  log: silent,
};
const components: [string, (options: object) => Promise<unknown>][] = [
  ['Registrar', (options) => Registrar.start({ ...loopback, ...options })],
  ['PoolElement', (options) => PoolElement.register({ ...server, ...options })],
  ['PoolUser', (options) => new Promise((resolve) => resolve(new PoolUser(options)))],
];
const upgradeStep = 'removed in 1.0. Remove it while you still run 0.8.0';

test.each(components)("%s rejects the option 'compatibility'", async (_, start) => {
  await expect(start({ compatibility: '0.2' })).rejects.toThrow(
    `[invalid-argument] compatibility: ${upgradeStep}`,
  );
});

test.each(components)('%s rejects RSERPOOL_COMPATIBILITY', async (_, start) => {
  vi.stubEnv('RSERPOOL_COMPATIBILITY', '0.1');
  await expect(start({})).rejects.toThrow(`[invalid-argument] RSERPOOL_COMPATIBILITY: ${upgradeStep}`);
});

test.each([
  ['0.2', false],
  [' ', true],
])("the variable '%s' is no error with environment: %s", async (value, environment) => {
  vi.stubEnv('RSERPOOL_COMPATIBILITY', value);
  const registrar = await Registrar.start({ ...loopback, environment });
  expect(registrar.asapAddress).toContain('127.0.0.1');
  await registrar.stop();
});

test("a registrar rejects 'maxBadElementReports'", async () => {
  const options: object = { maxBadElementReports: 3 };
  await expect(Registrar.start({ ...loopback, ...options })).rejects.toThrow(
    '[invalid-argument] maxBadElementReports: removed in 1.0. Remove it',
  );
});

test('a load above 1 is rejected', async () => {
  await expect(PoolElement.register({ ...server, policy: { name: 'least-used', load: 50 } })).rejects.toThrow(
    'policy.load: expected a fraction from 0 to 1 (0.5 is 50 %), got 50',
  );
});
