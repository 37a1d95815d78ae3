import { expect, test } from 'vitest';
import { AdmissionControl } from '../src/admission/admission-control.ts';
import { LearnedLoad } from '../src/admission/learned-load.ts';
import { Sa2c } from '../src/admission/sa2c.ts';
import { Shell } from '../src/selection/shell.ts';
import { meanResult } from './simulated-cluster.ts';
import { own, phone, request, TestDispatcher } from './signalling.ts';

test.each([
  { admission: 'load', reportMs: 1_000 },
  { admission: 'load', reportMs: 5_000 },
  { admission: 'calls', callsPerServer: 110 },
] as const)('too many calls do not make the others bad: %j', (options) => {
  for (const offered of [1.5, 3]) {
    const { good, interrupted } = meanResult({ ...options, offered }, 3);
    expect(good).toBeGreaterThan(0.85);
    expect(interrupted).toBeLessThan(0.03);
  }
});

test('without control, they do', () => {
  for (const offered of [1.5, 3])
    expect(meanResult({ admission: 'calls', offered }, 3).good).toBeLessThan(0.6);
});

test('where some calls need much more than others, learning the load is better than counting calls', () => {
  const options = { offered: 3, isUnequal: true } as const;
  const learned = meanResult({ ...options, admission: 'load' }, 3).good;
  expect(learned).toBeGreaterThan(0.8);
  expect(learned).toBeGreaterThan(
    meanResult({ ...options, admission: 'calls', callsPerServer: 110 }, 3).good + 0.05,
  );
});

test('by default, a server whose calls cost 1 % each gets at most 110', () => {
  const admission = new AdmissionControl({ randomUint32: () => 0 }, {});
  admission.observe([{ elementId: 1, talking: 50, load: 0.5 }]);
  expect([109, 110].map((calls) => admission.hasRoom(1, calls))).toEqual([true, false]);
});

test('calls that ring are expected to cause as much load as others', () => {
  const server = new LearnedLoad();
  expect(server.loadWith(50)).toBe(0);
  server.observe(0.5, 0); // it has other work
  server.observe(0.6, 40); // 20 on average since the last report
  expect(server.loadWith(40)).toBeCloseTo(0.7);
  expect(server.loadWith(60)).toBeCloseTo(0.8);
  for (const expected of [false, false, true]) {
    server.observe(1, 100);
    expect(server.loadWith(1) === Infinity).toBe(expected);
  }
});

test.each([
  ['corrected', [0, 0, 0.2, 0.8, 1, 1]],
  ['printed', [0, 0, 0.8, 0.2, 1, 0.75]],
] as const)('SA2C, %s: refused calls by load', (reading, refused) => {
  const loads = [0, 0.8, 0.83, 0.92, 0.96, 0.985];
  for (const [index, load] of loads.entries()) {
    const control = new Sa2c(reading);
    control.observe([load, load]);
    expect(control.refused).toBeCloseTo(refused[index] ?? NaN, 1);
  }
});

// On a straight line the forecast is exact: the next value. The probability rises from 0 at a load of 0.8 to 1 at 0.95.
test.each([
  ['sa2c', [0.59, 0.68, 0.77], 0],
  ['sa2c-forecast', [0.59, 0.68, 0.77], 40],
  ['sa2c', [0.92, 0.89, 0.86], 40],
  ['sa2c-forecast', [0.92, 0.89, 0.86], 20],
] as const)('%s, after the loads %j, rejects %i of 100 calls', (admission, loads, rejected) => {
  let draws = 0;
  const control = new AdmissionControl(
    { randomUint32: () => ((draws++ + 0.5) / 100) * 2 ** 32 },
    { admission },
  );
  for (const load of loads) control.observe([{ elementId: 1, talking: 0, load }]);
  const choices = Array.from({ length: 100 }, () => control.choose([{ elementId: 1 }], () => 0));
  expect(choices.filter((choice) => choice === 'overload')).toHaveLength(rejected);
});

test('under overload, SA2C completes more good calls with its forecast', () => {
  expect(meanResult({ admission: 'sa2c-forecast', offered: 3 }, 3).good).toBeGreaterThan(
    meanResult({ admission: 'sa2c', offered: 3 }, 3).good + 0.02,
  );
});

test('shell prefers the server whose load sinks', () => {
  const shell = new Shell();
  for (const step of [0, 1, 2, 3, 4])
    shell.observe(
      new Map([
        [1, 0.3 + 0.05 * step],
        [2, 0.75 - 0.05 * step],
      ]),
    );
  shell.observe(
    new Map([
      [1, 0.53],
      [2, 0.52],
    ]),
  );
  expect(shell.order([{ elementId: 1 }, { elementId: 2 }])).toEqual([{ elementId: 2 }, { elementId: 1 }]);
});

test.each([
  [4, true],
  [5, false],
])('shell predicts from the last four samples: a peak %i samples ago counts: %s', (age, counts) => {
  const shell = new Shell();
  // The first server's load is a little higher, but an earlier peak makes it seem to sink.
  const loads = [0.51, 0.51, 0.51, 0.51, 0.9, ...Array<number>(age - 1).fill(0.51)];
  for (const load of loads)
    shell.observe(
      new Map([
        [1, load],
        [2, 0.5],
      ]),
    );
  expect(shell.order([{ elementId: 1 }, { elementId: 2 }])[0]).toEqual({ elementId: counts ? 1 : 2 });
});

test('a refused call stays refused when its request comes again, and not when somebody tries again', () => {
  const test = new TestDispatcher({ callsPerServer: 1 });
  const invite = (callId: string, number = 1): string =>
    request({ method: 'INVITE', from: phone, callId, number });
  const answers = (text: string): readonly string[] =>
    test.take(text, phone).map(({ message }) => message.start);
  test.servers = [{ elementId: 1, host: '10.0.0.1', port: own.port }];
  expect(answers(invite('one'))).toEqual(['INVITE sip:ben@example.org SIP/2.0']);
  expect(answers(invite('two'))).toEqual(['SIP/2.0 503 Service Unavailable']);
  test.dispatcher.onServerLost(1);
  test.clock.runFor(2);
  expect(answers(invite('two'))).toEqual(['SIP/2.0 503 Service Unavailable']);
  expect(answers(invite('two', 2))).toEqual(['INVITE sip:ben@example.org SIP/2.0']);
  expect(test.dispatcher.refusals.counts).toMatchObject({ 'servers-full': 1, 'no-server': 0 });
});
