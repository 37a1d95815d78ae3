// Apart from serve.ts, so that `rserpool/rpc/handler` does not load the pool element and its transports.
import { CallScheduler, callLimitDefaults } from '@rserpool/rpc-engine';
import { pick } from '@rserpool/pool/internal';
import type { Given } from '@rserpool/pool/internal';
import type { NodeHost } from '@rserpool/transport';
import { heapBudgets } from './heap-budgets.ts';
import type { ServeOptions } from './serve-options.ts';

export function schedulerOf(host: NodeHost, options: Given<ServeOptions<object, unknown>>): CallScheduler {
  const {
    maxConcurrentCalls = callLimitDefaults.maxConcurrentCalls,
    maxQueuedCalls = 10 * maxConcurrentCalls,
    memoryBudget = true,
  } = options;
  return new CallScheduler(host, {
    maxConcurrentCalls,
    maxQueuedCalls,
    ...(memoryBudget && { budgets: heapBudgets() }),
    ...pick(options, ['maxStreams', 'maxSessions', 'adaptiveConcurrency']),
  });
}
