// `rserpool/rpc/testing`: a pool for an application's own tests.
export { testPool } from '../calls/test-pool.ts';
export type { TestControls, TestPoolOptions } from '../calls/test-pool.ts';
