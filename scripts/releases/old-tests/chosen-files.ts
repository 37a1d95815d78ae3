// Which test files of the releases run, and how many tests each has.
//
// Left out are:
// - tests of inner modules, which users cannot reach: most of `run`, `gateway` and `cli`, and all packages below the library;
// - most files of 6cb51ea1 that 1cb8fd47 has unchanged, unless the switch for 0.1 concerns their subject;
// - `rserpool/mistakes`, a single snapshot of the wording of all messages, which any better message would fail;
// - files that need other programs, several machines or an older release's build, or that take over 15 s of CPU time.
import type { Release } from '@rserpool/testkit/releases';
import type { TestFile } from './judge.ts';

/** They start in this order, so the longest come first. */
export const chosenFiles: readonly TestFile[] = [
  ...filesOf('1cb8fd47', {
    'cli/system.slow': 26,
    'cli/run-command.slow': 7,
    'cli/secure-system.slow': 12,
    'cli/operations/roles.slow': 23,
    'run/whole-results.slow': 15,
    'gateway/tcp-proxy': 11,
  }),
  ...filesOf('6cb51ea1', {
    'cli/run': 7,
    'cli/system': 26,
    'cli/command-line': 45,
    'cli/call': 1,
    'run/pool-run': 11,
    'run/trust': 9,
    'run/jobs': 23,
    'rserpool/announce': 1,
    'rserpool/calls': 22,
    'rserpool/calls-bad-input': 4,
    'rserpool/calls-killed': 3,
    'rserpool/contracts': 1,
    'rserpool/failover': 9,
    'rserpool/options': 17,
    'rserpool/pool': 10,
    'rserpool/request': 7,
    'rserpool/serving': 8,
    'opentelemetry/telemetry': 2,
  }),
  ...filesOf('1cb8fd47', {
    'cli/command-line': 47,
    'cli/call': 1,
    'cli/existing-server.slow': 2,
    'cli/operations/keys': 10,
    'cli/sara': 1,
    'cli/sim': 1,
    'cli/world': 7,
    'run/pool-run': 11,
    'run/trust': 11,
    'run/inputs': 61,
    'run/jobs': 23,
    'gateway/agent': 1,
    'gateway/dns': 18,
    'gateway/http-api': 1,
    'gateway/http-calls': 6,
    'gateway/http-proxy': 24,
    'gateway/register': 1,
    'gateway/udp-proxy': 1,
    'rserpool/advertise': 2,
    'rserpool/announce': 1,
    'rserpool/bad-input': 13,
    'rserpool/business-card': 4,
    'rserpool/calls': 22,
    'rserpool/calls-bad-input': 4,
    'rserpool/calls-embedding': 10,
    'rserpool/calls-like-local.slow': 1,
    'rserpool/calls-over-time.slow': 1,
    'rserpool/calls-services': 7,
    'rserpool/calls-sessions': 11,
    'rserpool/calls-signals.slow': 1,
    'rserpool/calls-streams': 11,
    'rserpool/compatibility': 15,
    'rserpool/contracts': 1,
    'rserpool/deregistration': 1,
    'rserpool/existing-service': 1,
    'rserpool/failover.slow': 9,
    'rserpool/labels': 12,
    'rserpool/moving-registrars': 1,
    'rserpool/options': 17,
    'rserpool/poison-message': 1,
    'rserpool/pool': 10,
    'rserpool/request': 7,
    'rserpool/send-queue-limit': 1,
    'rserpool/serving': 8,
    'rserpool/several-transports': 7,
    'rserpool/state-parts': 8,
    'rserpool/transport-choice': 34, // one more where the kernel has no SCTP
    'opentelemetry/telemetry': 3,
  }),
];

function filesOf(release: Release, testCounts: Readonly<Record<string, number>>): TestFile[] {
  return Object.entries(testCounts).map(([path, testCount]) => ({ release, path, testCount }));
}
