import { once } from 'node:events';
import { encodePingPong, pingPongPpid } from '@rserpool/wire';
import { expect, onTestFinished, test, vi } from 'vitest';
import { pingPongPool, servePingPong } from '../src/index.ts';
import { clientOf, newUser, started, startRegistrar } from './world.ts';

const key = 'a1'.repeat(32);
const stateBytes = 16;

test.each([
  ["RSPLIB's cookies despite RSERPOOL_KEY", {}, stateBytes],
  ['encrypted cookies with its own key', { key }, stateBytes + 72],
])('a service sends %s', async (_, options, cookieBytes) => {
  vi.stubEnv('RSERPOOL_KEY', key);
  onTestFinished(() => void vi.unstubAllEnvs());
  const registrar = await startRegistrar();
  await started(servePingPong({ ...clientOf(registrar), ...options }));
  const session = await newUser(registrar).openSession(pingPongPool, { commits: false });
  const cookie = once(session, 'cookie');
  const ping = encodePingPong({ type: 'ping', messageNumber: 1n, data: Uint8Array.of(1) });
  await session.request(ping, { payloadProtocolId: pingPongPpid });
  expect(await cookie).toEqual([cookieBytes]);
});
