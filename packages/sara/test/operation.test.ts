import { expect, test } from 'vitest';
import { AdmissionControl } from '../src/admission/admission-control.ts';
import type { DataPlaneOptions } from '../src/forwarding/data-plane.ts';
import { whyUnusable } from '../src/forwarding/data-planes.ts';
import { LoadMeter, ioQueueLoad, memoryLoad, overallLoad, waiting } from '../src/load/machine-load.ts';
import type { Call } from '../src/sessions/call.ts';
import { SessionCounts } from '../src/sessions/session-counts.ts';
import { serverStatus } from '../src/status.ts';
import { phone, servers } from './signalling.ts';

test('the load is that of the scarcest resource', async () => {
  expect(overallLoad({ processor: 0.2, memory: 0, networkBuffers: 0.7, backlog: 0.1 })).toBe(0.7);
  const load = await new LoadMeter('udp', 5060).measure();
  for (const value of Object.values(load)) expect(value).toBeGreaterThanOrEqual(0);
  expect(overallLoad(load)).toBeLessThanOrEqual(1);
});

test.each([
  [1_000, 0],
  [200, 0],
  [100, 0.5],
  [0, 1],
])('of 1000 kB, %i kB are available: load %f', (available, load) => {
  expect(memoryLoad(`MemTotal:  1000 kB\nMemFree:  7 kB\nMemAvailable:  ${available} kB\n`)).toBeCloseTo(
    load,
  );
});

test('only what waits at the port of the server counts', () => {
  const udp = `  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode ref pointer drops
  170: 0100007F:13C4 00000000:0000 07 00000000:00000300 00:00000000 00000000     0        0 31337 2 0000000000000000 0
  171: 00000000:13C5 00000000:0000 07 00000000:00009900 00:00000000 00000000     0        0 31338 2 0000000000000000 0
`;
  expect(waiting(udp, 5060)).toBe(0x300);
  expect(waiting(udp, 5062)).toBe(0);
  const tcp = `   0: 00000000:13C4 00000000:0000 0A 00000000:00000005 00:00000000 00000000     0        0 1194 1 0000000000000000
   1: 0100007F:13C4 0100007F:9156 01 00000000:00000900 00:00000000 00000000     0        0 1195 1 0000000000000000
`;
  expect(waiting(tcp, 5060)).toBe(5);
});

test('a dispatcher that has too much to do takes no more calls', () => {
  const admission = new AdmissionControl({ randomUint32: () => 0 }, {});
  for (let look = 0; look < 3; look++) {
    expect(admission.choose(servers, () => 0)).toBe(servers[0]);
    admission.observe([], 0.9);
  }
  expect(admission.choose(servers, () => 0)).toBe('overload');
});

test('the status names servers that have left the pool and still have calls', () => {
  const [one = { elementId: 0, ...phone }, two = one] = servers;
  const call = (id: string, state: Call['state'], server = one): Call => ({
    ...{ id, state, server, client: phone, clientTag: 'a', serverTag: 'b', serverUri: 'c' },
    ...{ streams: [], request: [] },
  });
  const calls = new SessionCounts();
  calls.count(call('1', 'open'), 1);
  calls.count(call('2', 'established'), 1);
  calls.count(call('3', 'ended'), 1);
  calls.count(call('4', 'established', two), 1);
  const admission = new AdmissionControl({ randomUint32: () => 0 }, { callsPerServer: 2 });
  expect(serverStatus([{ ...one, load: 0.5 }], calls, admission, () => 'up')).toEqual([
    { ...one, state: 'full', health: 'up', talking: 1, ringing: 1, load: 0.5 },
    { ...two, state: 'left', health: 'up', talking: 1, ringing: 0, load: undefined },
  ]);
  expect(serverStatus([{ ...one, load: 0.5 }], new SessionCounts(), admission, () => 'silent')).toMatchObject(
    [{ state: 'dead' }],
  );
});

test('the longest I/O queue counts', () => {
  const disks = (first: number, second: number): string =>
    ` 254 0 vda 9 1 9 9 9 1 9 9 3 700 ${first} 0 0 0 0 5 5\n 254 16 vdb 1 1 1 1 1 1 1 1 0 10 ${second}\n`;
  expect(ioQueueLoad(disks(5_000, 100), disks(6_000, 16_100), 2_000)).toBe(8 / 32);
  expect(ioQueueLoad('', disks(5_000, 100), 1_000)).toBe(0);
  expect(overallLoad({ processor: 0.2, memory: 0, networkBuffers: 0, backlog: 0, ioQueue: 0.4 })).toBe(0.4);
});

test("SA2C refuses from the operator's thresholds on", () => {
  const thresholds = { first: 0.4, second: 0.6, third: 0.9 };
  const admission = new AdmissionControl({ randomUint32: () => 2 ** 31 }, { admission: 'sa2c', thresholds });
  const choices = [0.49, 0.51, 0.1, 0.51].map((load) => {
    admission.observe([{ elementId: 1, talking: 0, load }]);
    return admission.choose(servers, () => 0);
  });
  expect(choices).toEqual([servers[0], 'overload', servers[0], 'overload']);
});

test.each<Partial<DataPlaneOptions>>([
  { dataPlane: 'kernel' },
  { dataPlane: 'direct', interface: 'en0' },
  { interface: 'en0' },
])('%o is refused without Linux', (options) => {
  expect(whyUnusable({ address: phone, ...options }, 'linux')).toBeUndefined();
  expect(whyUnusable({ address: phone, ...options }, 'darwin')).toContain('Linux');
});
