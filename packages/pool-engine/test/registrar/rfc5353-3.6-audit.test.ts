import { beforeEach, describe, expect, it } from 'vitest';
import { AsapClient, elementAt, echoPool } from './support/asap-client.ts';
import { FakePeer } from './support/fake-peer.ts';
import { RegistrarWorld, viewOf } from './support/registrar-world.ts';
import type { TestRegistrar } from './support/registrar-world.ts';

let world: RegistrarWorld;
let registrar: TestRegistrar;
let peer: FakePeer;

beforeEach(() => {
  world = new RegistrarWorld(1);
  registrar = world.registrar('r1', 1);
  peer = new FakePeer(world, 'p5', 5);
});

/** The peer owns these elements and answers requests for them with pages of one. */
function own(...elementIds: number[]): void {
  const reference = new RegistrarWorld(9).registrar('x', 5);
  for (const id of elementIds) {
    reference.engine.handlespace.register(echoPool, elementAt('e1', id, { homeRegistrarId: 5 }));
  }
  peer.checksum = reference.engine.handlespace.checksum(5);
  let left: number[] = [];
  peer.respond = (message, channel) => {
    if (message.type !== 'handle-table-request') return;
    if (left.length === 0) left = [...elementIds];
    const page = left.splice(0, 1).map((id) => elementAt('e1', id, { homeRegistrarId: 5 }));
    const pools = page.length === 0 ? [] : [{ poolHandle: echoPool, elements: page }];
    peer.send({ type: 'handle-table-response', rejected: false, more: left.length > 0, pools }, channel);
  };
}

const requests = (): number => peer.all('handle-table-request').length;

it('a new peer is loaded at once, with the W flag, page by page (section 3.6.3)', () => {
  own(1, 2, 3);
  peer.connect('r1');
  world.clock.runFor(200);
  expect(viewOf(registrar.engine)).toEqual(['EchoPool/1@5', 'EchoPool/2@5', 'EchoPool/3@5']);
  expect(peer.all('handle-table-request')).toHaveLength(3);
  expect(peer.all('handle-table-request')[0]).toEqual({
    type: 'handle-table-request',
    senderId: 1,
    receiverId: 5,
    ownChildrenOnly: true,
    wantsUnfit: true,
  });
  expect(registrar.events.at(-1)).toEqual({ type: 'resynchronised', registrarId: 5, removed: 0 });
});

it('while the checksums are equal nothing happens (section 3.6.1)', () => {
  own(1, 2, 3);
  peer.connect('r1');
  world.clock.runFor(200);
  world.clock.runFor(60_000);
  expect(requests()).toBe(3);
});

it('a lost update: the second presence that does not fit starts a resynchronisation, unlisted elements go', () => {
  own(1, 2);
  peer.connect('r1');
  world.clock.runFor(200);
  own(2, 3); // updates that never came
  const before = requests();
  world.mustBecomeTrue('agree', 6_500, () => viewOf(registrar.engine).join() === 'EchoPool/2@5,EchoPool/3@5');
  expect(requests() - before).toBe(2);
  expect(registrar.events.at(-1)).toEqual({ type: 'resynchronised', registrarId: 5, removed: 1 });
});

it('one presence that does not fit, as an update was on its way, is forgiven', () => {
  own(1);
  peer.connect('r1');
  world.clock.runFor(200);
  const before = requests();
  const { checksum } = peer;
  peer.checksum = 0x4711;
  world.clock.runFor(2_000);
  peer.checksum = checksum;
  world.clock.runFor(20_000);
  expect(requests()).toBe(before);
});

it('elements that come by updates while pages are loaded are kept', () => {
  own(1, 2);
  peer.connect('r1');
  world.network.setDelay('r1', 'p5', { minMs: 200, maxMs: 200 });
  world.clock.runFor(300);
  peer.update('add', { elementId: 7 });
  world.clock.runFor(2_000);
  expect(viewOf(registrar.engine)).toContain('EchoPool/7@5');
});

it('entries of a table that the peer does not own are none of its business', () => {
  new AsapClient(world, 'e1', 'r1').register(17);
  peer.checksum = 1;
  peer.respond = (message, channel) => {
    if (message.type !== 'handle-table-request') return;
    const elements = [
      elementAt('e1', 17, { homeRegistrarId: 6 }),
      elementAt('e1', 18, { homeRegistrarId: 6 }),
    ];
    const pools = [{ poolHandle: echoPool, elements }];
    peer.send({ type: 'handle-table-response', rejected: false, more: false, pools }, channel);
  };
  peer.connect('r1');
  world.clock.runFor(500);
  expect(viewOf(registrar.engine)).toEqual(['EchoPool/17@1']);
});

describe('a resynchronisation that fails', () => {
  it('rejected: tried again, more and more seldom', () => {
    peer.checksum = 1;
    peer.respond = (message, channel) => {
      if (message.type !== 'handle-table-request') return;
      peer.send({ type: 'handle-table-response', rejected: true, more: false, pools: [] }, channel);
    };
    peer.connect('r1');
    world.clock.runFor(60_000);
    expect(requests()).toBeGreaterThan(6);
    expect(requests()).toBeLessThan(13);
    own(1);
    world.mustBecomeTrue('agree', 12_000, () => viewOf(registrar.engine).length === 1);
  });

  it('unanswered: given up after MAX-TIME-NO-RESPONSE; what is marked is not removed', () => {
    own(1, 2);
    peer.connect('r1');
    world.clock.runFor(200);
    peer.checksum = 1;
    peer.respond = () => undefined;
    world.clock.runFor(120_000);
    expect(viewOf(registrar.engine)).toEqual(['EchoPool/1@5', 'EchoPool/2@5']);
    expect(requests()).toBeGreaterThan(4);
  });

  // Found by mixed world 2299: pages carry no number, so the rest of an old table was taken for the whole new one.
  it('answered late: not asked for again before the answer has come and the download is over at the peer', () => {
    own(1, 2);
    peer.connect('r1');
    world.clock.runFor(200);
    peer.checksum = 1;
    peer.respond = () => undefined;
    world.clock.runFor(10_000); // given up
    const asked = requests();
    world.clock.runFor(10_000);
    expect(requests()).toBe(asked);
    const pools = [{ poolHandle: echoPool, elements: [elementAt('e1', 1, { homeRegistrarId: 5 })] }];
    peer.send({ type: 'handle-table-response', rejected: false, more: true, pools });
    world.clock.runFor(3_000);
    expect(requests()).toBe(asked);
    world.clock.runFor(6_000);
    expect(requests()).toBe(asked + 1);
    expect(viewOf(registrar.engine)).toEqual(['EchoPool/1@5', 'EchoPool/2@5']);
  });

  it('a peer that never fits is not asked with every presence', () => {
    own(1);
    peer.checksum = 0x4711;
    peer.connect('r1');
    world.clock.runFor(120_000);
    expect(registrar.engine.statistics.synchronisations).toBeGreaterThan(10);
    expect(registrar.engine.statistics.synchronisations).toBeLessThan(25);
  });

  it('tables that nobody asked for are ignored', () => {
    peer.connect('r1');
    world.clock.runFor(500);
    const pools = [{ poolHandle: echoPool, elements: [elementAt('e1', 1, { homeRegistrarId: 5 })] }];
    peer.send({ type: 'handle-table-response', rejected: false, more: false, pools });
    peer.send({ type: 'list-response', rejected: false, servers: [] });
    peer.send({ type: 'list-response', rejected: false, servers: [] });
    world.clock.runFor(100);
    expect(viewOf(registrar.engine)).toEqual([]);
    expect(registrar.engine.statistics.unexpectedMessages).toBeGreaterThanOrEqual(2);
  });
});

it('after an association was lost and is back, attributes that no checksum covers are loaded too', () => {
  own(1);
  const channel = peer.connect('r1');
  world.clock.runFor(200);
  channel.abort();
  const before = requests();
  peer.connect('r1');
  world.clock.runFor(500);
  expect(requests()).toBe(before + 1);
});
