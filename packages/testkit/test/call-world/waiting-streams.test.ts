import type { CallOutcome } from '@rserpool/rpc-engine';
import { expect, test } from 'vitest';
import { AilingPool } from '../../src/call-world/ailing-pool.ts';

test.each([
  ['queue', false, { result: 'e0' }],
  ['line', false, { result: 'e0' }],
  ['queue', true, { failure: { code: 'timeout' } }],
  ['line', true, { failure: { code: 'timeout' } }],
])(
  'a stream that waits in the %s times out only if its timeout is explicit: %s',
  (where, isDeadlineExplicit, expected) => {
    const pool = new AilingPool(1, { servers: 1, limits: () => ({ maxConcurrentCalls: 1 }) });
    const { client, world } = pool;
    pool.inTurn(1);
    pool.set('all', { workMs: () => 3_000 });
    if (where === 'queue') pool.call();
    else world.suspend('e0');
    const ends: CallOutcome[] = [];
    const deadlineMs = client.options.host.nowMs() + 1_000;
    client
      .call({ method: 'work', deadlineMs, isDeadlineExplicit }, { onEnd: (end) => ends.push(end) })
      .expectStream();
    world.clock.runFor(3_000);
    world.resume('e0');
    pool.settle();
    expect(ends).toMatchObject([expected]);
  },
);
