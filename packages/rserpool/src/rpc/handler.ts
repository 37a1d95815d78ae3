// `rserpool/rpc/handler`: serves browser clients from a route of the application, without a registrar or a gateway.
export * from '@rserpool/rpc/handler';
