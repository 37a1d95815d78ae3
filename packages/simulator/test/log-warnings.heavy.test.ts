import { expect, test } from 'vitest';
import { studyOf } from '../src/index.ts';
import type { Scenario } from '../src/scenario.ts';
import { type Assumptions, assumptionsOf } from '../src/workload/assumptions.ts';
import { openWorkload } from '../src/workload/workload.ts';
import { scratchFolder } from './workload-file.ts';

const { fileOf } = scratchFolder();

/** Judges 600 requests that arrive 100 ms apart. */
function judge(
  lineOf: (index: number, arrivalSeconds: number) => string,
  format?: string,
  given: Partial<Scenario> = {},
): Assumptions {
  const lines = Array.from({ length: 600 }, (_, index) => lineOf(index, 1_772_359_200 + index / 10));
  const workload = openWorkload(fileOf(lines.join('\n')), [], format);
  return assumptionsOf(studyOf('study', { scenario: { workload, concurrency: 'workers:1', ...given } }));
}

function nginx(arrivalSeconds: number, server: number, fields = {}, seconds = 0.05): string {
  return JSON.stringify({
    msec: arrivalSeconds + seconds,
    status: 200,
    upstream_addr: `s${server}:80`,
    upstream_response_time: seconds,
    ...fields,
  });
}

test.each(['', '-'])("'%s' is no pool, but warns if it has its own servers", (name) => {
  const on = (servers: number): Assumptions =>
    judge((index, at) => nginx(at, index % servers, { proxy_host: index % 2 ? 'app' : name }));
  expect(on(3).warnings).toEqual([]);
  expect(on(3).notes[0]).toContain('600 requests');
  expect(on(4).warnings).toEqual([expect.stringContaining('several services')]);
});

test('one of two pools of nginx is to be selected by address', () => {
  expect(() => judge((index, at) => nginx(at, 0, { proxy_host: `p${index}` }))).toThrow("servers' addresses");
});

test('paths warn only if they separate the servers', () => {
  const on = (servers: number): Assumptions =>
    judge((index, at) =>
      nginx(at, index % servers, { request: `GET /${index % 2 ? 'api' : 'web'}/${index} HTTP/1.1` }),
    );
  expect(on(3).warnings).toEqual([]);
  expect(on(4).warnings).toEqual([expect.stringContaining("'/web' and with '/api'")]);
});

test.each(['workers:1', 'unlimited'] as const)('a few long requests warn with %s', (concurrency) => {
  const { warnings } = judge((index, at) => nginx(at, index % 3, {}, index === 9 ? 30 : 0.05), undefined, {
    concurrency,
  });
  expect(warnings[0]).toContain('1 of 600 requests took over 5.00 s each, and hold 50 %');
  expect(warnings.join()).not.toContain(' fits');
});

test("Caddy's event streams are left out", () => {
  const { notes, warnings } = judge((index, ts) => {
    const [duration, type] = index === 400 ? [30, 'text/event-stream; charset=utf-8'] : [0.05, 'text/html'];
    return JSON.stringify({
      ts,
      duration,
      status: 200,
      upstream: 'a:80',
      resp_headers: { 'Content-Type': [type] },
    });
  }, 'caddy');
  expect(notes).toContain('Left out: event streams: 1.');
  expect(warnings).toEqual([]);
});

test("Envoy's slow clients warn, and no other concurrency is suggested", () => {
  const { warnings } = judge(
    (index, at) =>
      `[${new Date(1_000 * at).toISOString()}] "GET / HTTP/1.1" 200 - 0 9 ${index % 10 ? 50 : 450} 50 "-" "-" "-" "shop" "a:80"`,
    'envoy',
  );
  expect(warnings[0]).toContain('after servers had begun to answer');
  expect(warnings.join()).not.toContain(' fits');
});

test('the warning about a deployment ends when the servers are chosen', () => {
  // Requests arrive in pairs, so two servers at once would be faster than the log.
  const lineOf = (index: number, at: number): string =>
    nginx(at - (index % 2) / 10, index < 300 ? 0 : 1, {}, index % 2 ? 0.1 : 0.05);
  expect(judge(lineOf).warnings).toEqual([expect.stringContaining('choose them with elements')]);
  expect(judge(lineOf, undefined, { elements: [1] }).warnings).toEqual([]);
});

test.each([
  ['./mine.mjs', true],
  ['least-used', true],
  ['round-robin', false],
] as const)('the report interval is an assumption of %s: %s', (policy, isListed) => {
  const { notes } = judge((_, at) => nginx(at, 0), undefined, { policy });
  expect(notes.join().includes('every 1000 ms (loadReportIntervalMs)')).toBe(isListed);
});

test('a tiny request that is logged a millisecond early has not overtaken the queue', () => {
  const durationsSeconds = [0.15, 0.049, 0.001];
  const { warnings } = judge((index, at) => nginx(at, 0, {}, durationsSeconds[index % 3]));
  expect(warnings.join()).not.toContain('waiting for a worker');
});
