// `rserpool/rpc/browser`: calls from a web page, to a `handler` or through `rserpool gateway`. It needs only `fetch`, and a test keeps it small.
export * from '@rserpool/rpc/browser';
