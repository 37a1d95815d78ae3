import { VirtualClock, VirtualHost } from '@rserpool/virtual-network';
import { expect, test } from 'vitest';
import { untilHandedOver } from '../src/recovery/handover.ts';
import type { PartnerMessage } from '../src/recovery/partner-messages.ts';
import { Partnership } from '../src/recovery/partnership.ts';
import { Replication } from '../src/recovery/replication.ts';
import { plainSession } from '../src/sessions/call.ts';
import type { Call, SipServer } from '../src/sessions/call.ts';
import { CallTable } from '../src/sessions/call-table.ts';
import { sliceSize } from '../src/sessions/slices.ts';
import { registrationsByServer } from '../src/status.ts';
import { inside, one, outside, Scene, two } from './scene.ts';
import { noEvents } from './test-host.ts';

const many = 6 * sliceSize;

function registration(number: number, server: SipServer = one, keptMs = 60_000): Call {
  const session = plainSession(`phone ${number}`, { ...outside, port: 1 + number }, server, 0);
  return { ...session, kind: 'registration', uri: `sip:${number}@${inside.host}`, keptMs };
}

/** Notes which sessions anybody looks at between two timers, which is one turn of the event loop. */
class Visits {
  most = 0;
  readonly all = new Set<string>();
  readonly #ofTurn = new Set<string>();

  constructor(host: Pick<VirtualHost, 'setTimer'>) {
    const setTimer = host.setTimer.bind(host);
    host.setTimer = (delayMs, onExpiry) =>
      setTimer(delayMs, () => {
        this.#ofTurn.clear();
        onExpiry();
      });
  }

  fill(calls: CallTable, make: (number: number) => Call, count = many): void {
    for (let number = 0; number < count; number++) {
      const { id } = make(number);
      calls.copy(make(number));
      const entry = calls.activity(id);
      let call = calls.get(id);
      const get = (): unknown => {
        this.all.add(id);
        this.most = Math.max(this.most, this.#ofTurn.add(id).size);
        return call;
      };
      // The table's own entry: every way to the session leads through it.
      Object.defineProperty(entry, 'call', { get, set: (changed: Call) => void (call = changed) });
    }
    this.#ofTurn.clear();
    this.all.clear();
    this.most = 0;
  }
}

function sceneWith(make: (number: number) => Call): { readonly scene: Scene; readonly visits: Visits } {
  const scene = new Scene();
  const visits = new Visits(scene.dispatcher.host);
  visits.fill(scene.dispatcher.calls, make);
  return { scene, visits };
}

test('keep-alives and expiry that are due together take one slice in each turn', () => {
  const { scene, visits } = sceneWith((number) => registration(number, one, 30_000));
  scene.wait(30_100);
  expect([scene.pinged.length, scene.dispatcher.calls.size, visits.most]).toEqual([many, 0, sliceSize]);
});

test('a takeover, a dead server and the status look at no registration', () => {
  const { scene, visits } = sceneWith((number) => registration(number, number % 3 === 0 ? one : two));
  const { calls } = scene.dispatcher;
  scene.dispatcher.onActive();
  scene.dispatcher.onServerLost(one.elementId);
  scene.wait(10_000);
  expect(registrationsByServer(calls.counts)).toEqual({
    '10.0.0.1:5060': many / 3,
    '10.0.0.2:5060': (2 * many) / 3,
  });
  expect([calls.live(), visits.all.size]).toEqual([[], 0]);
});

test('the subscriptions of a dead server end in slices', () => {
  const { scene, visits } = sceneWith((number) => ({ ...registration(number), kind: 'subscription' }));
  scene.dispatcher.endSubscriptions(one.elementId);
  scene.wait(300);
  expect([scene.dispatcher.calls.counts.total('subscription'), visits.most]).toEqual([0, sliceSize]);
});

test('a standby that takes over sends the keep-alives that the other one has just missed', () => {
  const scene = new Scene();
  scene.isActive = false;
  scene.wait(12_000);
  scene.dispatcher.calls.copy(registration(0));
  scene.wait(8_300); // the other one has hung since 20 s after the REGISTER
  scene.isActive = true;
  scene.wait(3_000);
  expect(scene.pinged).toHaveLength(1);
  scene.wait(17_000);
  expect(scene.pinged).toHaveLength(2);
});

test('a phone moves from a draining server when it registers again, and until then gets its calls there', () => {
  const scene = new Scene({ affinity: 'callee' });
  const counts = (): unknown => registrationsByServer(scene.dispatcher.calls.counts);
  scene.servers = [one];
  scene.reply(scene.ask('REGISTER', { callId: 'r' }), 200);
  scene.servers = [two];
  expect([scene.ask('INVITE').to, counts()]).toEqual([one, { '10.0.0.1:5060': 1 }]);
  scene.reply(scene.ask('REGISTER', { callId: 'r', number: 2 }), 200);
  expect([scene.ask('INVITE', { callId: 'next' }).to, counts()]).toEqual([two, { '10.0.0.2:5060': 1 }]);
});

test('a call goes to the latest registration of its callee, in whatever order a standby got them', () => {
  const scene = new Scene({ affinity: 'callee' });
  scene.dispatcher.calls.copy({ ...registration(0, two), topics: ['user ben'], startedAtMs: 2 });
  scene.dispatcher.calls.copy({ ...registration(1, one), topics: ['user ben'], startedAtMs: 1 });
  expect(scene.ask('INVITE').to).toEqual(two);
});

/** One side of a copy, whose messages wait until they are passed on. */
function side(clock: VirtualClock, role: 'active' | 'standby') {
  const host = new VirtualHost(clock, role);
  const visits = new Visits(host);
  const calls = new CallTable(host, noEvents);
  const sent: PartnerMessage[] = [];
  const replication = new Replication(
    host,
    calls,
    (message) => sent.push(message),
    () => role === 'active',
  );
  const tell = (other: Replication): void => {
    const { list, copied } = replication;
    for (const message of sent.splice(0)) other.onMessage(message);
    other.onAlive({
      type: 'alive',
      id: 1,
      role,
      epoch: 1,
      version: 2,
      list,
      copied,
      isListening: false,
      takeoverMs: 300,
    });
  };
  return { host, visits, calls, sent, replication, tell };
}

test('a standby that joins gets the table in slices, offers its own in slices, and expires with the original', () => {
  const clock = new VirtualClock(1);
  const [active, standby] = [side(clock, 'active'), side(clock, 'standby')];
  active.visits.fill(active.calls, (number) => registration(number));
  clock.runFor(40_000);
  standby.visits.fill(standby.calls, (number) => registration(many + number));
  for (let round = 0; round < 20; round++) {
    standby.tell(active.replication);
    active.tell(standby.replication);
    clock.runFor(50);
  }
  expect([active.replication.isInStep, active.calls.size, standby.calls.size]).toEqual([
    true,
    2 * many,
    2 * many,
  ]);
  expect(Math.max(active.visits.most, standby.visits.most)).toBeLessThanOrEqual(sliceSize);
  clock.runFor(20_000);
  expect([active.calls.size, standby.calls.size]).toEqual([many, many]);
});

test('a slow standby gets more of the list only when it has confirmed the rest', () => {
  const clock = new VirtualClock(1);
  const [active, standby] = [side(clock, 'active'), side(clock, 'standby')];
  for (let number = 0; number < 1_200; number++) active.calls.copy(registration(number));
  standby.tell(active.replication);
  clock.runFor(900);
  active.tell(standby.replication);
  expect(standby.calls.size).toBe(1_000);
  standby.tell(active.replication);
  clock.runFor(100);
  active.tell(standby.replication);
  expect(standby.calls.size).toBe(1_200);
});

/** A pair whose copy has just begun. */
function copying(count: number) {
  const clock = new VirtualClock(1);
  const [active, standby] = [side(clock, 'active'), side(clock, 'standby')];
  for (let number = 0; number < count; number++) active.calls.copy(registration(number));
  standby.tell(active.replication);
  const runFor = (ms: number): void => {
    for (let passedMs = 0; passedMs < ms; passedMs += 50) {
      clock.runFor(50);
      active.tell(standby.replication);
      standby.tell(active.replication);
    }
  };
  return { clock, active, standby, runFor };
}

test('changes that a standby has confirmed do not let the list get further ahead', () => {
  const { clock, active, standby } = copying(2_000);
  for (let number = 0; number < 500; number++) active.replication.onCall(registration(0));
  active.tell(standby.replication);
  standby.tell(active.replication);
  clock.runFor(900);
  expect(active.sent).toHaveLength(1_000);
});

test('a busy dispatcher, whose timers come late, copies as fast as another', () => {
  const { active, runFor } = copying(2_000);
  const setTimer = active.host.setTimer.bind(active.host);
  active.host.setTimer = (delayMs, onExpiry) => setTimer(delayMs + 100, onExpiry);
  runFor(600);
  expect(active.replication.isInStep).toBe(true);
});

test('a standby gets ready although a list on one connection has overtaken that on the other', () => {
  const { active, standby, runFor } = copying(many);
  const overtaken = active.sent.splice(0);
  active.replication.sendList();
  active.sent.push(...overtaken);
  runFor(2_000);
  expect([active.replication.isInStep, standby.calls.size]).toEqual([true, many]);
});

test('a handover serves on while a copy grows that has begun again', async () => {
  const { dispatcher, clock } = new Scene();
  dispatcher.calls.copy(registration(0));
  const ignore = (): void => undefined;
  const events = { onActive: ignore, onStandby: ignore, send: ignore };
  const partnership = new Partnership(dispatcher.host, { id: 1 }, dispatcher.calls, events);
  clock.runFor(1_100);
  const counts = [900, 0, 100, 200, 300, 400];
  // Each look at the standby takes a second.
  const get = (): boolean => {
    clock.runFor(1_000);
    partnership.replication.copied = counts.shift() ?? 400;
    return false;
  };
  Object.defineProperty(partnership, 'isStandbyReady', { get });
  expect([await untilHandedOver(partnership, dispatcher, 2_500), counts]).toEqual([false, []]);
});
