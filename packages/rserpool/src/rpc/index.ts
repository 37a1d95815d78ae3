// `rserpool/rpc`: calls, sessions and steps.
export * from '@rserpool/rpc';
