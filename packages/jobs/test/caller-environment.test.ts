import type { Transport } from '@rserpool/wire';
import { expect, test } from 'vitest';
import { Here } from '../src/client/here.ts';
import { settingDigests, settingsLeftBehind } from '../src/caller-settings.ts';

const machineAt = (protocol: 'sctp' | 'tcp', addresses: readonly string[], isRsplib = false) => ({
  isRsplib,
  transport: { protocol, addresses, port: 1, use: 'data-control' } satisfies Transport,
  lacks: (option: string) => `lacks ${option}`,
});
const far = '198.51.100.7';
const plain = { isForAll: true, folder: undefined, isPrivate: false, client: { environment: false } };

test('--here is refused where the environment would be readable on a network, or ignored', () => {
  const [bare, secure] = [new Here(plain), new Here({ ...plain, client: { credential: 'keys/me' } })];
  expect(bare.refusalOf(machineAt('sctp', ['127.0.0.1', '::1']))).toBeUndefined();
  expect(bare.refusalOf(machineAt('sctp', ['127.0.0.1', far]))).toContain('unencrypted');
  expect(bare.refusalOf(machineAt('tcp', [far]))).toContain('unencrypted');
  expect(secure.refusalOf(machineAt('tcp', [far]))).toBeUndefined();
  expect(secure.refusalOf(machineAt('sctp', [far]))).toContain('unencrypted');
  expect(secure.refusalOf(machineAt('tcp', [far], true))).toBe('lacks --here');
});

test('with -S :,host only this machine gets the environment, and there all of it', () => {
  const here = new Here({ ...plain, isForAll: false, isPrivate: true }, { TOKEN: 'x', TMPDIR: '/big' });
  const request = { command: 'true', files: [], returns: [], variables: {} };
  expect(here.adapt(request, machineAt('tcp', ['host']))).toBe(request);
  expect(here.adapt(request, machineAt('tcp', [':'])).variables).toEqual({ TOKEN: 'x', TMPDIR: '/big' });
});

test('a run names the well-known settings that neither the machine has nor the job is sent', () => {
  const left = (caller: NodeJS.ProcessEnv, machine: NodeJS.ProcessEnv): string | undefined =>
    settingsLeftBehind(
      settingDigests(caller),
      settingDigests(machine),
      { variables: { TZ: 'UTC' } },
      'node1',
    );
  const caller = { PATH: '/venv/bin:/usr/bin', OMP_NUM_THREADS: '1', LC_ALL: 'C', TZ: 'UTC', TOKEN: 'x' };
  expect(left(caller, { PATH: '/usr/bin', LC_ALL: 'C', OMP_NUM_THREADS: '8' })).toMatch(
    /^jobs on node1 do not get your OMP_NUM_THREADS, PATH; --here /,
  );
  expect(left({ PATH: '/app/node_modules/.bin:/usr/local/bin:/bin' }, { PATH: '/opt/bin' })).toBeUndefined();
});
