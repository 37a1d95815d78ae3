// RSerPool itself: Registrar, PoolElement and PoolUser.
export * from '@rserpool/pool';

// RPC as it was released. New programs import it from `rserpool/rpc`.
// oxlint-disable-next-line typescript/no-deprecated -- released, so it stays
export { serve } from './calls/index.ts';
export * from './calls/index.ts';
export * from './calls/call-types.ts'; // so that applications can add to Call
export type { CallAttempt } from '@rserpool/call-engine';

// The declaration files of applications name these, where they export a server or a method of a pool.
export type { AnyIfCompared, PromisedStream, UnknownIfCompared } from './compatibility/hand-made-types.ts';
export type { Nameless } from './calls/server/nameless.ts';
