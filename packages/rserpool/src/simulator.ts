// `rserpool/simulator`: simulations that compare load balancing policies.
export * from '@rserpool/simulator';
