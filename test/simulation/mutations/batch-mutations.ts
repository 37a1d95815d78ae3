import type { Mutation } from './mutation.ts';

const batches = 'pool-element/batches.ts';

/** Of the batches of a session with commits. */
export const batchMutations: readonly Mutation[] = [
  {
    name: 'batch-without-timer',
    broken: 'a partial batch waits forever',
    package: 'pool',
    file: batches,
    from: 'if (batch.length === 1) timer',
    to: 'if (false) timer',
  },
  {
    name: 'batch-too-long',
    broken: 'a batch has one message more than maxMessages',
    package: 'pool',
    file: batches,
    from: 'batch.length < maxMessages',
    to: 'batch.length <= maxMessages',
  },
  {
    name: 'empty-batch',
    broken: 'the end of the messages yields an empty batch',
    package: 'pool',
    file: batches,
    from: 'if (batch.length === 0) return done;',
    to: '',
  },
  {
    name: 'partial-batch-dropped',
    broken: 'only full batches are yielded',
    package: 'pool',
    file: batches,
    from: 'if (message === undefined) break;',
    to: 'if (message === undefined) { timer?.cancel(); return done; }',
  },
  {
    name: 'batch-after-the-end',
    broken: 'a batch is yielded although no commit would count',
    package: 'pool',
    file: batches,
    from: 'this.#source.throwIfCutOff();',
    to: '',
  },
];
