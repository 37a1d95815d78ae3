// `rserpool/agent`: an HTTP agent that sends requests to the servers of a pool.
export * from '@rserpool/gateway/agent';
