// `rserpool`: RSerPool itself, with Registrar, PoolElement and PoolUser. RPC is in `rserpool/rpc`.
export * from '@rserpool/pool';
