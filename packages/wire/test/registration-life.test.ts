import { expect, test } from 'vitest';
import { decodeAsap, encodeAsap, poolHandle, type Profile } from '../src/index.ts';

function registration(registrationLifeMs: number): Buffer {
  const element = {
    elementId: 1,
    homeRegistrarId: 0,
    registrationLifeMs,
    userTransport: { protocol: 'tcp', port: 7, use: 'data', addresses: ['127.0.0.1'] },
    policy: { name: 'round-robin' },
  } as const;
  return Buffer.from(encodeAsap({ type: 'registration', poolHandle: poolHandle('pool'), element }, 'rsplib'));
}

const withLife = (registrationLifeMs: number) => ({ message: { element: { registrationLifeMs } } });

test.each<[number, Profile | undefined, number]>([
  [10_800, undefined, 10_800_000],
  [86_400, undefined, 86_400_000],
  [90_000, undefined, 90_000],
  [10_500, undefined, 10_500],
  [90_000, 'rfc', 90_000_000],
  [5_000, 'rsplib', 5_000],
])('a life of %d from a sender with the profile %s is %d ms', (life, profile, lifeMs) => {
  const bytes = registration(0);
  bytes.writeUInt32BE(life, 24);
  expect(decodeAsap(bytes, profile && { profile })).toMatchObject(withLife(lifeMs));
});

test('milliseconds are never sent as a number that reads as hours', () => {
  expect(decodeAsap(registration(10_800))).toMatchObject(withLife(10_801));
});
