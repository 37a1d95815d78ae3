import { expect, test } from 'vitest';
import { isSelected, remainingAt } from '../src/load/server-agent.ts';
import type { DispatcherStatus } from '../src/status.ts';

const at = { host: '10.0.0.1', port: 5060 };
const server = { pool: 'Phones', addresses: [{ ...at, host: '10.1.0.1' }, at] };
const active: DispatcherStatus = {
  ...{ role: 'active', isStandbyReady: true, address: '10.0.0.100:5060', pool: 'Phones', load: 0 },
  servers: [{ ...at, elementId: 1, state: 'left', health: 'up', ringing: 1, talking: 2 }],
  ...{ streams: 0, registrations: 4, registrationsByServer: { '10.0.0.1:5060': 4 }, subscriptions: 0 },
  ...{ abandonedCalls: 0, dropped: {}, ended: {}, givenUp: {}, isReplicated: true },
  refused: { 'no-server': 0, 'servers-full': 0, overload: 0, 'no-port': 0 },
};

test.each<[string, Partial<DispatcherStatus>]>([
  ['the active dispatcher', {}],
  ['a standby that has all calls', { role: 'standby' }],
])('a drain believes %s, under any address of the server', (_name, change) => {
  expect(remainingAt(server, [undefined, { ...active, ...change }])).toEqual({ calls: 3, registrations: 4 });
});

test.each<[string, Partial<DispatcherStatus>]>([
  ['a standby that is still copying', { role: 'standby', isStandbyReady: false }],
  ['the standby of an RTSP relay', { role: 'standby', isReplicated: false }],
  ['a dispatcher of another pool', { pool: 'Cameras' }],
])('a drain does not end because %s knows no call', (_name, change) => {
  const state = { ...active, servers: [], registrationsByServer: {}, ...change };
  expect(remainingAt(server, [state])).toEqual({ calls: undefined, registrations: undefined });
});

test('a dispatcher that has not heard of a drain still selects the idle server', () => {
  const idle = { ...at, elementId: 1, state: 'works', health: 'up', ringing: 0, talking: 0 } as const;
  expect(isSelected(server, [undefined, { ...active, servers: [idle] }])).toBe(true);
  expect(isSelected(server, [{ ...active, servers: [{ ...idle, port: 5070 }] }])).toBe(false);
  expect(isSelected(server, [active])).toBe(false);
});
