import type { Mutation } from './mutation.ts';

/** Of how clients judge servers and hosts, and how often they ask for a pool that is down. */
export const failureMutations: readonly Mutation[] = [
  {
    name: 'failures-without-cause',
    broken: 'two killed processes count as a silent host',
    file: 'pool-user/pool-user-engine.ts',
    from: '.failed(elementId, failure)',
    to: '.failed(elementId, unexplainedFailure)',
  },
  {
    name: 'open-connections-prove-nothing',
    broken: 'two frozen processes idle a host that answers heartbeats',
    file: 'pool-user/suspect-hosts.ts',
    from: 'signs.connections.add(entry);',
    to: '',
  },
  {
    name: 'neighbour-gets-all-turns',
    broken: 'one server gets the sessions of all unreachable ones',
    file: 'pool-user/picker.ts',
    from: 'chosen.lastSubstitution = ++this.#substitutions;',
    to: '',
  },
  {
    name: 'lookups-not-paced',
    broken: 'every waiting call polls the registrar',
    file: 'pool-user/pool-lookups.ts',
    from: 'options.timeLimitMs ?? 0',
    to: '0',
  },
];
