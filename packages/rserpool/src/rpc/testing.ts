// `rserpool/rpc/testing`: a pool for an application's own tests.
export * from '@rserpool/rpc/testing';
