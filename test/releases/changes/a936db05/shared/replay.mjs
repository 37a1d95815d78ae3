import { writeFileSync } from 'node:fs';
import { openWorkload, simulate } from '@rserpool/simulator';

const lineOf = {
  traefik: (time, ms, status) => ({
    StartUTC: time,
    Duration: ms * 1e6,
    ServiceAddr: 'a:80',
    DownstreamStatus: status,
  }),
  envoy: (time, ms, status) => ({
    start_time: time,
    duration: ms,
    upstream_host: 'a:80',
    response_code: status,
  }),
};

/** Replays a served request of 80 ms, and then one with this status. */
export function replayWith(format, status) {
  const lines = [
    lineOf[format]('2026-03-01T10:00:00.100Z', 80, 200),
    lineOf[format]('2026-03-01T10:00:01.100Z', 30_000, status),
  ];
  writeFileSync('access.log', lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
  const { requests, handlingTimeMs } = simulate({ workload: openWorkload('access.log', [], format) }, 1);
  console.log(`${format} ${status}: requests: ${requests}, mean: ${Math.round(handlingTimeMs)} ms`);
}
