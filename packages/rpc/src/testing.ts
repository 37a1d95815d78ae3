// `rserpool/rpc/testing`: a pool for an application's own tests.
export { testPool } from './testing/test-pool.ts';
export type { TestControls, TestPoolOptions } from './testing/test-pool.ts';
