// Which test files of the releases run, and how many tests each has.
//
// Left out are:
// - files that test only inner modules, and the packages other than those below;
// - most files of 6cb51ea1 that 1cb8fd47 has unchanged, unless the switch for 0.1 concerns their subject;
// - `rserpool/mistakes`, a single snapshot of the wording of all messages, which any better message would fail;
// - files that need other servers, GNU parallel, several machines or the build of an older release;
// - for their CPU time, the tests of the commands `demo`, `dashboard`, `decode` and `sim`, of terminals, transports,
//   certificates and rotation, and 1cb8fd47's tests of killed servers.
import type { Release } from '@rserpool/testkit/releases';
import type { TestFile } from './judge.ts';

export const chosenFiles: readonly TestFile[] = [
  ...filesOf('6cb51ea1', {
    'cli/call': 1,
    'cli/command-line': 45,
    'cli/run': 7,
    'cli/system': 25,
    'opentelemetry/telemetry': 2,
    'rserpool/announce': 1,
    'rserpool/calls': 22,
    'rserpool/calls-bad-input': 4,
    'rserpool/calls-killed': 3,
    'rserpool/contracts': 5,
    'rserpool/failover': 9,
    'rserpool/options': 17,
    'rserpool/pool': 10,
    'rserpool/request': 7,
    'rserpool/serving': 8,
    'run/jobs': 23,
    'run/pool-run': 11,
    'run/trust': 9,
  }),
  ...filesOf('1cb8fd47', {
    'cli/call': 1,
    'cli/command-line': 47,
    'cli/existing-server.slow': 2,
    'cli/operations/keys': 10,
    'cli/operations/roles.slow': 23,
    'cli/run-command.slow': 7,
    'cli/sara': 9,
    'cli/system.slow': 26,
    'cli/world': 7,
    'gateway/agent': 6,
    'gateway/dns': 18,
    'gateway/http-api': 5,
    'gateway/http-calls': 6,
    'gateway/http-proxy': 24,
    'gateway/register': 17,
    'gateway/tcp-proxy': 11,
    'gateway/udp-proxy': 3,
    'opentelemetry/telemetry': 3,
    'rserpool/advertise': 2,
    'rserpool/announce': 1,
    'rserpool/bad-input': 13,
    'rserpool/business-card': 4,
    'rserpool/calls': 22,
    'rserpool/calls-bad-input': 4,
    'rserpool/calls-embedding': 10,
    'rserpool/calls-like-local.slow': 1,
    'rserpool/calls-over-time.slow': 4,
    'rserpool/calls-services': 7,
    'rserpool/calls-sessions': 11,
    'rserpool/calls-signals.slow': 3,
    'rserpool/calls-streams': 11,
    'rserpool/compatibility': 15,
    'rserpool/contracts': 5,
    'rserpool/deregistration': 2,
    'rserpool/existing-service': 6,
    'rserpool/failover.slow': 9,
    'rserpool/labels': 12,
    'rserpool/moving-registrars': 2,
    'rserpool/options': 17,
    'rserpool/poison-message': 2,
    'rserpool/pool': 10,
    'rserpool/request': 7,
    'rserpool/send-queue-limit': 4,
    'rserpool/serving': 8,
    'rserpool/several-transports': 7,
    'rserpool/state-parts': 8,
    'rserpool/transport-choice': 34, // one more where the kernel has no SCTP
    'run/inputs': 61,
    'run/jobs': 23,
    'run/pool-run': 11,
    'run/trust': 11,
    'run/whole-results.slow': 15,
  }),
];

function filesOf(release: Release, testCounts: Readonly<Record<string, number>>): TestFile[] {
  return Object.entries(testCounts).map(([path, testCount]) => ({ release, path, testCount }));
}
