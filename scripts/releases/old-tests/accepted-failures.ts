// The tests of earlier releases that fail, and why that breaks no promise. Any other failure is to be mended.
// docs/upgrading.md has a row for each entry that a user can notice.
import type { AcceptedFailure } from './judge.ts';

export const acceptedFailures: readonly AcceptedFailure[] = [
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
    reason: "A load of 2 was an error, although programs of 98d3a0a count in the wire's units. It is a warning.",
  },
  {
    file: '6cb51ea1 run/trust',
    test: 'whatever the other side sends > of links that a job leaves, a user gets the content',
    error: "expected [ 'b', 'c' ] to deeply equal [ 'b' ]",
    kind: 'corrected wrong result',
    reason: 'A returned folder silently lost its link to itself. The link arrives.',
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
    reason: "It calls JobProcesses with its former parameters. 1cb8fd47's version of the test has the same case.",
  },
  {
    file: '6cb51ea1 cli/command-line',
    test: 'wrong usage ends with exit code 2 and says what is wrong > ["serve","coffee"]',
    error: 'command-line.test.ts:113',
    kind: 'test of internals',
    reason: 'It expects the whole list of services in the message, and there are more now.',
  },
  {
    file: '1cb8fd47 gateway/tcp-proxy',
    test: 'it works without a registrar, and with one that has forgotten the pool',
    error: 'expected "update" to be called with arguments',
    kind: 'test of internals',
    reason: 'It spies on Balancer.update, which now gets the unconfirmed servers too.',
  },
];
