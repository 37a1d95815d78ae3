import type { Concurrency } from '../scenario.ts';

/** At most `workers` requests are in work, and share `cores`. The others wait in the order of their arrival. */
export interface Limits {
  readonly workers: number;
  readonly cores: number;
}

export function limitsOf(concurrency: Concurrency): Limits {
  const [kind, count = 1] = concurrency.split(':');
  return {
    workers: kind === 'workers' ? Number(count) : Infinity,
    cores: kind === 'shared' ? Number(count) : Infinity,
  };
}

/** The share of its server's speed that each request in work gets, when the server has this many requests. */
export function paceOf({ cores }: Limits, requests: number): number {
  return Math.min(1, cores / requests);
}

/** Completes "Each server …". */
export function concurrencyText(concurrency: Concurrency): string {
  const { workers, cores } = limitsOf(concurrency);
  if (workers < Infinity) return `works on ${workers} at a time, and queues its other requests`;
  if (cores < Infinity)
    return `shares ${cores === 1 ? 'one processor' : `${cores} processors`} among its requests`;
  return 'works on any number of requests at full speed';
}
