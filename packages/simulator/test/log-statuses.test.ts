// What each proxy means by its special statuses. Traefik 3.7 and Caddy 2.6 and 2.11 write these; those of Envoy and ALB are from their manuals.
import { expect, test } from 'vitest';
import { openWorkload, recordingOf } from '../src/workload/workload.ts';
import { proxyLines } from './proxy-logs.ts';
import { scratchFolder } from './workload-file.ts';

const { fileOf } = scratchFolder();
const served = { atMs: Date.UTC(2026, 2, 1), ms: 100, method: 'GET', status: 200, service: 'cart' };
const server = '10.0.0.1:80';

/** What a replay makes of a line that follows an ordinary one. */
function fateOf(first: string, line: string, format?: string, columns: string[] = []): string {
  const { requests, notes } = recordingOf(openWorkload(fileOf(`${first}\n${line}\n`), columns, format));
  if (requests.length === 2) return requests.every(({ wasServed }) => wasServed) ? 'served' : 'failed';
  return /Left out: (.*): 1\./.exec(notes.join('\n'))?.[1] ?? 'lost';
}

const local = 'requests that were for no server';
const everywhere: [object, string][] = [
  [{ status: 404 }, 'served'],
  [{ status: 499 }, 'failed'],
  [{ status: 500 }, 'failed'],
  [{ status: 503, server: undefined }, 'failed'],
  [{ status: 101 }, 'WebSockets'],
  [{ status: 200, method: 'CONNECT' }, 'WebSockets'],
  [{ status: 502, method: 'CONNECT' }, 'failed'],
];
const special: Record<string, [object, string][]> = {
  envoy: [
    [{ status: 0 }, 'failed'],
    [{ status: 0, method: '-' }, 'TCP connections'],
    [{ status: 460 }, 'served'],
  ],
  traefik: [
    [{ status: 0 }, 'WebSockets'],
    [{ status: 460 }, 'served'],
  ],
  caddy: [
    [{ status: 0 }, 'failed'],
    [{ status: 103 }, 'failed'],
  ],
  alb: [
    [{ status: 460 }, 'failed'],
    [{ status: 0 }, 'failed'],
    [{ status: 561, server: undefined }, local],
    [{ status: 500, server: undefined }, local],
    [{ status: 504, server: undefined }, 'failed'],
  ],
};

test.each(proxyLines)(
  '$title: each status has the meaning that this proxy gives it',
  ({ recipe, lineOf }) => {
    const first = lineOf({ ...served, server });
    for (const [changes, fate] of [...everywhere, ...(special[recipe] ?? [])]) {
      const line = lineOf({ ...served, server, atMs: served.atMs + 1_000, ...changes });
      expect(fateOf(first, line, recipe), line).toBe(fate);
    }
  },
);

test("Envoy's JSON has null as the method of a TCP connection, but a format may also lack the method", () => {
  const line = (fields: object): string =>
    JSON.stringify({ start_time: '2026-03-01T10:00:00.100Z', duration: 9, upstream_host: server, ...fields });
  const first = line({ response_code: 200 });
  expect(fateOf(first, line({ response_code: 0, method: null }), 'envoy')).toBe('TCP connections');
  expect(fateOf(first, line({ response_code: 0 }), 'envoy')).toBe('failed');
});

test('Caddy 2.6 logs a WebSocket with 0, an Upgrade header and no server', () => {
  const line = (fields: object): string =>
    JSON.stringify({ ts: 1772359200.5, duration: 1, upstream: server, ...fields });
  const socket = line({ status: 0, upstream: undefined, resp_headers: { Upgrade: ['websocket'] } });
  expect(fateOf(line({ status: 200 }), socket, 'caddy')).toBe('WebSockets');
});

test.each([0, 499])('without a recipe, %i means that the client has left', (code) => {
  const line = (status: number): string => JSON.stringify({ ts: 1772359200.5, took: 9, to: server, status });
  expect(fateOf(line(200), line(code), undefined, ['end=ts:s', 'duration=took:ms', 'server=to'])).toBe(
    'failed',
  );
});
