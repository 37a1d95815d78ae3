import type { Mutation } from './mutation.ts';

/** Of a server's admission control. */
export const overloadMutations: readonly Mutation[] = [
  {
    name: 'limit-for-each-method',
    broken: 'methods that wait for one database do not share a limit',
    file: 'server/call-scheduler.ts',
    from: 'this.#sharedLimits.get(range) ?? new SharedLimit()',
    to: 'new SharedLimit()',
  },
  {
    name: 'limit-for-all-methods',
    broken: 'the limit also rejects methods that are not delayed',
    package: 'pool-engine',
    file: 'admission/operation.ts',
    from: 'return !shared.has(this) || ',
    to: 'return ',
  },
  {
    name: 'streams-not-limited',
    broken: 'the wait for the first item of a stream is not measured',
    file: 'server/admission/admission.ts',
    from: 'load.hasStreams = true;',
    to: 'this.ignoreDuration(); return;',
  },
  {
    name: 'steps-not-limited',
    broken: 'a call is admitted however long its steps would queue',
    file: 'server/admission/method-load.ts',
    from: 'if (step.size === 0) return true;',
    to: 'return true;',
  },
];
