import type { Policy } from 'rserpool';
import { expect, test } from 'vitest';
import { SessionLoad } from '../src/serve-sessions.ts';

function recorded(policy: Policy, maxSessions: number) {
  const load = new SessionLoad(policy, maxSessions);
  const policies: Policy[] = [];
  load.reportTo({ updatePolicy: (updated) => policies.push(updated) });
  return { load, policies };
}

test('the load is the number of sessions divided by the maximum (RFC 5356 section 3.1)', () => {
  const { load, policies } = recorded({ name: 'least-used', load: 0 }, 4);
  load.sessionOpened();
  load.sessionOpened();
  load.sessionClosed();
  for (let session = 0; session < 3; session++) load.sessionOpened();
  expect(policies.map((policy) => ('load' in policy ? policy.load : undefined))).toEqual([
    0.25, 0.5, 0.25, 0.5, 0.75, 1,
  ]);
});

test('other values of the policy do not change', () => {
  const { load } = recorded({ name: 'least-used-degradation', load: 0.7, degradation: 0.9 }, 1);
  expect(load.policy).toEqual({ name: 'least-used-degradation', load: 0, degradation: 0.9 });
});

test('a policy without a load is not updated', () => {
  const { load, policies } = recorded({ name: 'weighted-round-robin', weight: 3 }, 4);
  load.sessionOpened();
  expect(policies).toEqual([]);
  expect(load.policy).toEqual({ name: 'weighted-round-robin', weight: 3 });
});

test('while the report of a custom policy fails, sessions go on and the last report stands', async () => {
  const reports = [() => Uint8Array.of(0), () => Promise.reject(new Error('slip')), () => Uint8Array.of(2)];
  const module = {
    name: 'mine',
    type: 0x80000001,
    accepts: () => true,
    createOrder: () => expect.unreachable(),
    report: ({ sessions }: { sessions: number }) => reports[sessions]?.() as Uint8Array,
  };
  const texts: unknown[] = [];
  const load = new SessionLoad(module, 4, 1, (_level, _event, fields) => texts.push(fields?.['text']));
  const policies = [load.policy];
  load.reportTo({ updatePolicy: (policy) => policies.push(policy) });
  for (let session = 0; session < 3; session++) load.sessionOpened();
  await Promise.resolve();
  expect(policies.map((policy) => 'data' in policy && policy.data[0])).toEqual([0, 0, 2, 2]);
  expect(texts).toEqual([
    'mine, report(): expected a Uint8Array from report(), got a promise: this method cannot be async',
  ]);
});

test('sessions that opened during the registration count', () => {
  const load = new SessionLoad({ name: 'least-used', load: 0 }, 2);
  const policies: Policy[] = [];
  load.sessionOpened();
  load.reportTo({ updatePolicy: (policy) => policies.push(policy) });
  expect(policies).toEqual([{ name: 'least-used', load: 0.5 }]);
});
