import { VirtualClock, VirtualHost } from '@rserpool/virtual-network';
import { describe, expect, test } from 'vitest';
import { Partnership } from '../src/recovery/partnership.ts';
import { Replication } from '../src/recovery/replication.ts';
import { CallTable } from '../src/sessions/call-table.ts';
import { servers } from './signalling.ts';
import { noEvents } from './test-host.ts';
import { addresses, at, call, Pair } from './virtual-pair.ts';

/** The rest of a heartbeat. */
const said = { version: 2, list: -1, copied: 0, isListening: false, takeoverMs: 300 };

test('of two that start together, one serves, and the other has its calls when it takes over', async () => {
  const pair = new Pair(1);
  const [first, second] = pair.halves;
  await pair.runFor(500);
  expect(pair.serving).toEqual([first]);
  first.calls.copy(call('one'));
  await pair.runFor(10);
  pair.network.kill(addresses[0]);
  await pair.runFor(20);
  expect(pair.serving).toEqual([second]);
  expect([...second.calls.walk()]).toEqual([call('one')]);

  const third = pair.start(0);
  pair.halves[0] = third;
  await pair.runFor(2_000);
  expect(pair.serving).toEqual([second]);
  expect(third.ids).toEqual(['one']);
});

test('whoever was stopped neither serves when it wakes, nor takes over because it heard nothing', async () => {
  const pair = new Pair(2);
  const [first, second] = pair.halves;
  await pair.runFor(500);
  pair.network.suspend(addresses[1]);
  await pair.runFor(5_000);
  pair.network.resume(addresses[1]);
  await pair.runFor(200);
  expect(pair.serving).toEqual([first]);

  pair.network.suspend(addresses[0]);
  await pair.runFor(400);
  expect(pair.serving).toEqual([second]);
  pair.network.resume(addresses[0]);
  await pair.runFor(0);
  expect(pair.serving).toEqual([second]);
  await pair.runFor(1_000);
  expect(pair.serving).toEqual([second]);
  expect(first.reasons.at(-1)).toMatch(/^this process was stopped/);
});

test('whoever was stopped notices it, even if a connection is the first that it hears of', async () => {
  const pair = new Pair(5);
  const [first, second] = pair.halves;
  await pair.runFor(500);
  pair.network.suspend(addresses[0]);
  await pair.runFor(400);
  first.partnership.onConnected();
  pair.network.resume(addresses[0]);
  await pair.runFor(1_000);
  expect(pair.serving).toEqual([second]);
  expect(first.reasons.at(-1)).toMatch(/^this process was stopped/);
});

test('whoever was stopped before it heard of its new standby does not serve when it wakes', async () => {
  const pair = new Pair(5);
  const [first] = pair.halves;
  await pair.runFor(500);
  pair.network.kill(addresses[1]);
  await pair.runFor(500);
  pair.network.suspend(addresses[0]);
  const second = (pair.halves[1] = pair.start(1));
  await pair.runFor(1_500);
  expect(pair.serving).toEqual([second]);
  pair.network.resume(addresses[0]);
  expect(first.partnership.isActive()).toBe(false);
  await pair.runFor(2_000);
  expect(pair.serving).toEqual([second]);
});

test('one that was stopped, and is still alone, serves again', async () => {
  const pair = new Pair(5);
  await pair.runFor(500);
  pair.network.kill(addresses[1]);
  await pair.runFor(500);
  pair.network.suspend(addresses[0]);
  await pair.runFor(1_500);
  pair.network.resume(addresses[0]);
  await pair.runFor(500);
  expect(pair.serving).toEqual([pair.halves[0]]);
});

test.each([0, 1] as const)(
  'when the cable of dispatcher %i is pulled, the other one serves, also afterwards',
  async (index) => {
    const pair = new Pair(4);
    const unplugged = pair.halves[index];
    const other = pair.halves[index === 0 ? 1 : 0];
    await pair.runFor(500);
    pair.plug(unplugged, 'out');
    await pair.runFor(550);
    expect(pair.serving).toEqual([other]);
    expect(unplugged.partnership.isActive()).toBe(false);
    other.calls.copy(call('new'));
    await pair.runFor(5_000);
    pair.plug(unplugged, 'in');
    for (let passedMs = 0; passedMs < 3_000; passedMs += 10) {
      await pair.runFor(10);
      expect(pair.serving).toEqual([other]);
    }
    expect(unplugged.ids).toEqual(['new']);
  },
);

test('one that starts before its network works does not replace the one that serves', async () => {
  const pair = new Pair(5);
  const [first, second] = pair.halves;
  pair.network.kill(addresses[0]); // it never served, so nobody has taken over
  await pair.runFor(3_000);
  expect(pair.serving).toEqual([second]);
  const late = pair.start(0, true);
  pair.halves[0] = late;
  pair.plug(late, 'out');
  await pair.runFor(3_000);
  expect(late.partnership.isActive()).toBe(true);
  pair.plug(late, 'in');
  await pair.runFor(3_000);
  expect(pair.serving).toEqual([second]);
  expect([...first.reasons, ...second.reasons]).toEqual(['there is no other dispatcher']);
});

test('whoever served last takes over first, since it knows the calls', () => {
  const clock = new VirtualClock(6);
  const reasons: string[] = [];
  const onRole = (reason: string): void => void reasons.push(reason);
  const none = new CallTable(new VirtualHost(clock, 'calls'), noEvents);
  const events = { onActive: onRole, onStandby: onRole, send: () => undefined };
  const partnership = new Partnership(new VirtualHost(clock, 'one'), { id: 1 }, none, events);
  partnership.onMessage({ type: 'alive', id: 2, role: 'active', epoch: 1, ...said });
  for (const type of ['list', 'listed'] as const) partnership.onMessage({ type, list: 1 });
  for (let heard = 0; heard < 20; heard++) {
    clock.runFor(50);
    partnership.onMessage({ type: 'alive', id: 2, role: 'standby', epoch: 2, ...said });
  }
  expect(reasons).toEqual([]);
  clock.runFor(400);
  expect(reasons).toEqual(['the other dispatcher does not answer']);
});

test('whoever sends nonsense to a dispatcher is disconnected, and nothing else happens', async () => {
  const pair = new Pair(3);
  await pair.runFor(500);
  const node = pair.network.node('10.6.6.6');
  let isOver = false;
  const association = pair.transport.port(node).connect(at(addresses[0]), {
    onUp: () => void association.send({ payloadProtocolId: 0, streamId: 0, data: Buffer.from('GET /') }),
    onMessage: () => undefined,
    onWritable: () => undefined,
    onDown: () => (isOver = true),
  });
  await pair.runFor(100);
  expect(isOver).toBe(true);
  expect(pair.serving).toEqual([pair.halves[0]]);
});

test('a dispatcher hands over only when the copy is complete, with its packet counts', async () => {
  const pair = new Pair(7);
  const [first] = pair.halves;
  pair.network.kill(addresses[1]);
  await pair.runFor(1_500);
  for (let count = 0; count < 500; count++) first.calls.put({ ...call(String(count)), streams: [] });
  first.calls.countMedia('7', 'client', 42);
  const second = (pair.halves[1] = pair.start(1));
  for (let passedMs = 0; passedMs < 1_000 && !first.partnership.handOver('it ends'); passedMs++)
    await pair.runFor(1);
  expect(second.calls.size).toBe(500);
  await pair.runFor(20);
  expect(pair.serving).toEqual([second]);
  expect(second.calls.activity('7')?.packets).toEqual({ client: 42, server: 0 });
});

test('during its initial synchronisation, a standby takes over only after 1 s of silence', async () => {
  const pair = new Pair(8);
  const [first] = pair.halves;
  pair.network.kill(addresses[1]);
  await pair.runFor(1_500);
  for (let count = 0; count < 2_000; count++) first.calls.put({ ...call(String(count)), streams: [] });
  const second = (pair.halves[1] = pair.start(1));
  while (second.calls.size === 0) await pair.runFor(1);
  pair.network.suspend(addresses[0]);
  await pair.runFor(900);
  expect(second.serves).toBe(false);
  await pair.runFor(200);
  expect(second.serves).toBe(true);
});

test('one that took over without a copy gets the calls when the other wakes, but not those that it has ended', async () => {
  const pair = new Pair(8);
  const [first] = pair.halves;
  pair.network.kill(addresses[1]);
  await pair.runFor(1_500);
  for (const id of ['kept', 'ended']) first.calls.put({ ...call(id), streams: [] });
  const second = (pair.halves[1] = pair.start(1));
  while (first.partnership.partner.state === 'absent') await pair.runFor(1);
  pair.network.suspend(addresses[0]);
  await pair.runFor(20);
  second.calls.remove('kept'); // as if it had not arrived
  await pair.runFor(2_000);
  second.calls.remove('ended');
  pair.network.resume(addresses[0]);
  await pair.runFor(2_000);
  expect([pair.serving, first.ids, second.ids]).toEqual([[second], ['kept'], ['kept']]);
});

test.each([
  [[], [1, 2], 1],
  [[1], [1, 2], 1],
  [[1], [2], 0],
  [[], [], 0],
] as const)(
  'if the active one reaches the servers %j, and the standby %j, dispatcher %i serves',
  async (ofFirst, ofSecond, index) => {
    const pair = new Pair(9);
    for (let round = 0; round < 15; round++) {
      await pair.runFor(200);
      for (const [at, reached] of [ofFirst, ofSecond].entries())
        pair.halves[at]?.partnership.onServers(
          servers,
          reached,
          [1, 2].filter((id) => !reached.some((each) => each === id)),
        );
    }
    expect(pair.serving).toEqual([pair.halves[index]]);
  },
);

test('a partner gets calls only after its heartbeat, which may name a higher version', () => {
  const host = new VirtualHost(new VirtualClock(1), 'one');
  const calls = new CallTable(host, noEvents);
  const sent: string[] = [];
  const replication = new Replication(
    host,
    calls,
    ({ type }) => sent.push(type),
    () => true,
  );
  for (const leg of [0, 1]) calls.put({ ...call('spiral'), leg });
  calls.countMedia('spiral', 'client', 1);
  replication.sendList();
  replication.sendPackets();
  expect(sent).toEqual([]);
  replication.onAlive({ type: 'alive', id: 2, role: 'starting', epoch: 0, ...said, version: 9 });
  replication.sendPackets();
  expect(sent).toEqual(['list', 'call', 'call', 'listed', 'packets']);
});

test.each([
  [[2_000, 2_000], 1_700, 0],
  [[2_000, 2_000], 2_200, 1],
  [[2_000, 300], 500, 1],
  [[300, 2_000], 500, 1],
] as const)(
  'with takeoverMs of %j, a stop of %i ms leaves only dispatcher %i serving',
  async (times, stopMs, index) => {
    const pair = new Pair(1, times);
    await pair.runFor(6_000);
    pair.network.suspend(addresses[0]);
    await pair.runFor(stopMs);
    pair.network.resume(addresses[0]);
    for (const laterMs of [0, 6_000]) {
      await pair.runFor(laterMs);
      expect(pair.halves.map(({ serves }) => serves)).toEqual([index === 0, index === 1]);
    }
  },
);

describe('a dispatcher that cannot serve', () => {
  test('hands over at once, and is a standby again when it can', async () => {
    const pair = new Pair(1, [5_000, 5_000]);
    const [first, second] = pair.halves;
    await pair.runFor(2_000);
    first.calls.copy(call('one'));
    first.partnership.onObstacle('eth0 is down');
    await pair.runFor(20);
    expect([pair.serving, second.ids, first.reasons.at(-1)]).toEqual([[second], ['one'], 'eth0 is down']);
    await pair.runFor(20_000);
    expect(pair.halves.map(({ partnership }) => partnership.isStandbyReady)).toEqual([false, false]);
    expect(second.partnership.handOver('it ends')).toBe(false);
    first.partnership.onObstacle(undefined);
    await pair.runFor(2_000);
    expect(pair.serving).toEqual([second]);
    expect(pair.halves.map(({ partnership }) => partnership.isStandbyReady)).toEqual([true, true]);
  });

  test('takes over only when it can, with its copy of the calls', async () => {
    const pair = new Pair(2);
    const [first, second] = pair.halves;
    await pair.runFor(500);
    second.partnership.onObstacle('eth0 is down');
    first.calls.copy(call('one'));
    await pair.runFor(100);
    pair.network.kill(addresses[0]);
    await pair.runFor(20_000);
    expect(pair.serving).toEqual([]);
    second.partnership.onObstacle(undefined);
    await pair.runFor(1_100);
    expect([pair.serving, second.ids]).toEqual([[second], ['one']]);
  });

  test('does not keep a new partner waiting, and gives it the calls', async () => {
    const pair = new Pair(3);
    const [first] = pair.halves;
    pair.network.kill(addresses[1]);
    await pair.runFor(1_500);
    first.calls.put({ ...call('one'), streams: [] });
    first.partnership.onObstacle('eth0 is down');
    const second = (pair.halves[1] = pair.start(1));
    await pair.runFor(2_000);
    expect([pair.serving, second.ids]).toEqual([[second], ['one']]);
  });
});

describe('whatever happens to them', () => {
  test.each(Array.from({ length: 21 }, (_, index) => index + 1))('seed %i', async (seed) => {
    const hasObstacles = seed >= 16;
    const pair = new Pair(seed);
    const random = pair.clock.randomStream('faults');
    let twoMs = 0;
    let noneMs = 0;
    const run = async (durationMs: number): Promise<void> => {
      for (let passedMs = 0; passedMs < durationMs; passedMs += 10) {
        await pair.runFor(10);
        const serving = pair.serving.length;
        const isAnybodyAwake = pair.halves.some(
          ({ isReachable, obstacle }) => isReachable && obstacle === undefined,
        );
        twoMs = serving === 2 ? twoMs + 10 : 0;
        noneMs = serving === 0 && isAnybodyAwake ? noneMs + 10 : 0;
        expect(twoMs, 'two serve').toBeLessThanOrEqual(150);
        expect(noneMs, 'nobody serves').toBeLessThanOrEqual(1_500);
      }
    };
    for (let step = 0; step < 30; step++) {
      await run(random.nextBetween(0, 1_500));
      const index = random.nextUint32() % 2 === 0 ? 0 : 1;
      const half = pair.halves[index];
      const { node } = half;
      if (hasObstacles && node.alive && !node.suspended && random.nextUint32() % 2 === 0) {
        half.obstacle = half.obstacle === undefined ? 'no address' : undefined;
        half.partnership.onObstacle(half.obstacle);
      } else if (half.isUnplugged) pair.plug(half, 'in');
      else if (random.nextUint32() % 3 === 0) pair.plug(half, 'out');
      else if (!node.alive) pair.halves[index] = pair.start(index);
      else if (node.suspended) pair.network.resume(addresses[index]);
      else if (random.nextUint32() % 2 === 0) pair.network.kill(addresses[index]);
      else pair.network.suspend(addresses[index]);
    }
  });
});
