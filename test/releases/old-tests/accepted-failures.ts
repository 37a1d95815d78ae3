// The tests of earlier releases that fail, and why that breaks no promise. Any other failure is to be mended.
// docs/operations/upgrading.md, docs/reference/older-releases.md or CHANGELOG.md has a line for each entry that a user can notice.
import type { AcceptedFailure } from './judge.ts';

export const acceptedFailures: readonly AcceptedFailure[] = [
  ...['6cb51ea1', '1cb8fd47', '2e7a7749'].flatMap((release) =>
    [
      'all idle, and it has the most sessions',
      'all idle, and it has one more than the others',
      'it is much busier',
      'it is busy, but so are the others',
      'it has nothing',
    ].map((row): AcceptedFailure => ({
      file: `${release} rserpool/serving`,
      test: `a server hands over sessions: ${row}`,
      error: 'is not a function',
      kind: 'test of internals',
      reason:
        "It calls toLoad, which hid the number of sessions in the load. Today's test has the same rows.",
    })),
  ),
  {
    file: '2e7a7749 cli/system.slow',
    test: 'a registrar, two elements and their users > docs/reference/metrics.md lists every metric',
    error: '+ - `rserpool_server_call_outcomes_total`',
    kind: 'test of internals',
    reason: "It compares all metrics with that release's manual, which lacks the new ones. None is gone.",
  },
  {
    file: '6cb51ea1 rserpool/options',
    test: '{"policy":{"name":"random","load":1}}',
    error: "but got '[no-registrar]",
    kind: 'corrected wrong result',
    reason: 'A spare property was an error, although programs of 98d3a0a have them. It is a warning.',
  },
  {
    file: '6cb51ea1 rserpool/options',
    test: 'loads are fractions wherever applications see them, and a wrong update harms nothing',
    error: 'options.test.ts:81',
    kind: 'corrected wrong result',
    reason:
      "A load of 2 was an error, although programs of 98d3a0a count in the wire's units. It is a warning.",
  },
  {
    file: '6cb51ea1 run/trust',
    test: 'whatever the other side sends > of links that a job leaves, a user gets the content',
    error: "expected [ 'b', 'c' ] to deeply equal [ 'b' ]",
    kind: 'test of internals',
    reason: 'It calls PoolRun, below the switch. The command makes copies of links when the switch is set.',
  },
  {
    file: '6cb51ea1 run/trust',
    test: 'only signed jobs run > unsigned, changed, repeated and expired jobs, and those for other pools, are refused',
    error: 'guard.refusalOf is not a function',
    kind: 'test of internals',
    reason: "It calls a renamed method of JobGuard. 1cb8fd47's version of the test has the same cases.",
  },
  {
    file: '6cb51ea1 run/pool-run',
    test: 'a job that starts itself again and again ends with all its processes',
    error: 'Cannot read properties of undefined',
    kind: 'test of internals',
    reason:
      "It calls JobProcesses with its former parameters. 1cb8fd47's version of the test has the same case.",
  },
  {
    file: '6cb51ea1 run/jobs',
    test: 'whose fault it was > --halt: after too many failures no job begins, and with `now` none is waited for',
    error: 'expected [ 2, 1, 1, 7, 1 ] to deeply equal [ 2, 1, 1, 7, 3 ]',
    kind: 'test of internals',
    reason:
      'It calls JobQueue, below the switch. The command waits for three failures when the switch is set.',
  },
  {
    file: '6cb51ea1 rserpool/serving',
    test: 'a server that joins gets its share of the sessions, and their states with them',
    error: 'Test timed out',
    kind: 'test of internals',
    reason:
      "It counts a server's connections in `sessions`, and a client's sessions share one. `state.sessions` counts them.",
  },
  {
    file: '6cb51ea1 cli/run',
    test: '--pipe gives each job a block of standard input, and --on-all runs once on every machine',
    error: 'run.test.ts:112',
    kind: 'test of internals',
    reason: "It expects the worker as a job's parent process, which is now the worker's launcher.",
  },
  {
    file: '6cb51ea1 cli/system',
    test: 'a registrar, two elements and their users > docs/metrics.md lists every metric',
    error: 'mismatched',
    kind: 'test of internals',
    reason:
      'It compares the old manual with all metrics, and there are more now. The surface check keeps their names.',
  },
  {
    file: '1cb8fd47 cli/system.slow',
    test: 'a registrar, two elements and their users > docs/metrics.md lists every metric',
    error: 'mismatched',
    kind: 'test of internals',
    reason: "It compares the old manual with all metrics, and each pool's certificate expiry is new.",
  },
  {
    file: '6cb51ea1 cli/command-line',
    test: 'wrong usage ends with exit code 2 and says what is wrong > ["serve","coffee"]',
    error: 'command-line.test.ts:113',
    kind: 'test of internals',
    reason: 'It expects the whole list of services in the message, and there are more now.',
  },
  {
    file: '1cb8fd47 cli/existing-server.slow',
    test: 'a UDP port is open while somebody has it, and a command says more',
    error: "Cannot destructure property 'host'",
    kind: 'test of internals',
    reason: 'It calls the result of serverCheck, which now takes the address to check.',
  },
  {
    file: '1cb8fd47 gateway/dns',
    test: 'SRV weights are the free capacities, in all 16 bits',
    error: 'to match object',
    kind: 'corrected wrong result',
    reason:
      'The servers of a machine shared one SRV target, so HAProxy used only two of them. The former names still resolve.',
  },
  {
    file: '1cb8fd47 gateway/tcp-proxy',
    test: 'it works without a registrar, and with one that has forgotten the pool',
    error: 'expected "update" to be called with arguments',
    kind: 'test of internals',
    reason: 'It spies on Balancer.update, which now gets the unconfirmed servers too.',
  },
  {
    file: '2e7a7749 gateway/agent-requests.slow',
    test: 'no further server is tried for a request that has ended',
    error: 'expected "failed" to be called',
    kind: 'test of internals',
    reason: 'It spies on FollowedPool, of which the packed library has its own copy.',
  },
  {
    file: '2e7a7749 gateway/agent-requests.slow',
    test: 'a request that closes twice, as a refused upload does, counts once',
    error: 'expected [] to match object',
    kind: 'test of internals',
    reason: 'It spies on FollowedPool, of which the packed library has its own copy.',
  },
  {
    file: '2e7a7749 operations/server-states.slow',
    test: "every drain has the server's own limit, and a server that finishes a call is listed as leaving",
    error: 'expected [] to include 480000',
    kind: 'test of internals',
    reason: 'It spies on NodeHost, of which the packed library has its own copy.',
  },
  {
    file: '2e7a7749 cli/bare-times',
    test: 'the help of every time says what a bare number is',
    error: 'command.options is not iterable',
    kind: 'test of internals',
    reason:
      "It calls buildProgram, which is not published and now returns a promise. Today's test awaits it.",
  },
  {
    file: '8e584990 rserpool/rpc-options',
    test: 'the entry point has six values, and shares the classes of the root',
    error: '+   "liveStream",',
    kind: 'test of internals',
    reason:
      "It lists all exports, which now include liveStream. None is gone, and today's test has the rest.",
  },
];
