import { expect, test } from 'vitest';
import { PoolElement, PoolUser, Registrar, silent } from '../src/index.ts';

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

test.each(components)('%s rejects an unknown option', async (_, start) => {
  await expect(start({ compatibility: '0.2' })).rejects.toThrow("there is no option 'compatibility'");
});

test('a load above 1 is rejected', async () => {
  await expect(PoolElement.register({ ...server, policy: { name: 'least-used', load: 50 } })).rejects.toThrow(
    'policy.load: expected a fraction from 0 to 1 (0.5 is 50 %), got 50',
  );
});
