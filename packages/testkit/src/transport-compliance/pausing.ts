import assert from 'node:assert/strict';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { numbered, numberOf, range } from './compliance-bench.ts';
import type { ComplianceBench } from './compliance-bench.ts';
import type { ObservedAssociation, Reactions } from './observed-association.ts';
import type { ComplianceTests } from './transport-compliance.ts';

const sizeBytes = 20_000;
/** Several times what any transport of the suite holds. */
const count = 100;

/** `pause` stops messages, and nothing else. */
export const pausingTests: ComplianceTests = {
  'both sides send at full speed': (bench) => exchange(bench, 'reads', 'reads'),

  'both sides send at full speed, and one pauses until it has room': (bench) =>
    exchange(bench, 'reads', 'pauses'),

  'both sides send at full speed, and both pause until they have room': (bench) =>
    exchange(bench, 'pauses', 'pauses'),

  'a paused side gets room again, although messages wait for it': async (bench) => {
    const { client, server } = await bench.pair(undefined, flood('reads'));
    server.pause();
    fill(client);
    server.onWritable();
    await client.until(() => client.received.length === count);
    assert.equal(server.received.length, 0);
  },

  'a paused side is not taken for dead, nor takes its peer for it': async (bench) => {
    const { client, server } = await bench.pair();
    server.pause();
    const sent = fill(client);
    await sleep(1.5 * bench.world.heartbeatTimeoutMs);
    server.resume();
    await server.until(() => server.received.length === sent || server.down !== undefined);
    assert.deepEqual([client.down, server.down], [undefined, undefined]);
  },

  'a paused side notices a dead peer, also if it waits for room and messages wait for it': async (bench) => {
    const idle = await bench.pair();
    const { client, server } = await bench.pair();
    idle.client.pause();
    client.pause();
    server.send(numbered(1));
    client.send(numbered(2));
    await server.until(() => server.received.length > 0);
    bench.world.cut();
    fill(client);
    assert.deepEqual([await idle.client.ended(), await client.ended()], ['lost', 'lost']);
    await server.ended();
    const accounted = [...client.received, ...(server.down?.undelivered ?? [])];
    assert.deepEqual(new Set(accounted.map(numberOf)), new Set([1]));
  },

  "the peer's close comes after the messages that wait": async (bench) => {
    const { client, server } = await bench.pair();
    server.pause();
    for (const number of range(0, 10)) client.send(numbered(number));
    client.close();
    await sleep(20);
    assert.deepEqual([server.received, server.down], [[], undefined]);
    server.resume();
    assert.deepEqual([await client.ended(), await server.ended()], ['closed', 'closed']);
    assert.deepEqual(server.received.map(numberOf), range(0, 10));
  },

  'both sides see a large message move': async (bench) => {
    const { client, server } = await bench.pair();
    client.send(numbered(1, bench.world.maxMessageBytes));
    await server.until(() => server.received.length > 0);
    await client.until(() => client.progress.size > 0);
    assert.deepEqual([[...client.progress], [...server.progress]], [['out'], ['in']]);
  },
};

type Habit = 'reads' | 'pauses';

async function exchange(bench: ComplianceBench, ofClient: Habit, ofServer: Habit): Promise<void> {
  const { client, server } = await bench.pair(flood(ofClient), flood(ofServer));
  for (const side of [client, server]) side.onWritable();
  for (const side of [client, server]) {
    await side.until(() => side.received.length === count || side.down !== undefined);
    assert.deepEqual(side.received.map(numberOf), range(0, count));
  }
}

/** Sends `count` messages as fast as there is room, from the first `onWritable` on. */
function flood(habit: Habit): Reactions {
  return (self) => {
    let next = 0;
    const send = (): void => {
      while (next < count) {
        if (self.send(numbered(next++, sizeBytes))) continue;
        if (habit === 'pauses') self.pause();
        return;
      }
    };
    const readFirst = async (): Promise<void> => {
      self.resume();
      for (let before = -1; before < self.received.length;) {
        before = self.received.length;
        await sleep(1);
        await nextTurn();
      }
    };
    return {
      onWritable() {
        if (habit === 'pauses' && next > 0) void readFirst().then(send);
        else send();
      },
    };
  };
}

/** Sends until it is asked to wait. @returns the number of messages */
function fill(side: ObservedAssociation): number {
  let sent = 1;
  while (side.send(numbered(sent, sizeBytes))) sent += 1;
  return sent;
}
