import { describe, expect, test } from 'vitest';
import { mobility } from '../../src/extensions/mobility.ts';
import { nodeHmac } from '../../src/link/node-host.ts';
import { SctpBench } from '../support/sctp-bench.ts';
import type { TestEndpoint, TestEndpointOptions } from '../support/sctp-bench.ts';
import type { TestEnd } from '../support/test-end.ts';

const parameters = {
  rtoInitialMs: 500,
  rtoMinMs: 200,
  rtoMaxMs: 1_000,
  heartbeatIntervalMs: 4_000,
  pathMaxRetransmissions: 2,
  associationMaxRetransmissions: 5,
  giveUpBy: 'time',
} as const;

type Role = 'mobile' | 'fixed';
type Pair = readonly string[];

interface Options extends Pick<TestEndpointOptions, 'homes' | 'limits'> {
  readonly role?: Role;
  readonly adds?: { readonly a: boolean; readonly z: boolean };
}

/** A has opened an association to Z. Network n has the addresses 10.n.0.1 and 10.n.0.2, and messages flow both ways while time passes. */
function connected({ homes = 2, role = 'mobile', adds = { a: true, z: true }, limits = {} }: Options = {}) {
  const bench = new SctpBench();
  const optionsOf = (ownRole: Role, addsAddresses: boolean): TestEndpointOptions => ({
    ...{ homes, isAttached: true, parameters, limits },
    extensions: [mobility(nodeHmac, ownRole, { addsAddresses })],
  });
  const { a, z, endA, endZ } = bench.pair(optionsOf(role, adds.a), optionsOf('fixed', adds.z));
  let sent = 0;
  const world = {
    ...{ bench, a, z, endA, endZ },
    gain(host: TestEndpoint, address: string) {
      host.gain(address, `${host === a ? 'A' : 'Z'}${address.replaceAll('.', '')}`);
      host.endpoint.onAddressesGone();
    },
    run(durationMs: number) {
      for (let passedMs = 0; passedMs < durationMs; passedMs += 500, sent += 1) {
        for (const end of [endA, endZ]) end.send(String(sent));
        bench.clock.run(500);
      }
    },
    /** The offers and address changes since the last call. */
    changes: () => bench.talk().filter((line) => /ASCONF|chunk 190/.test(line)),
    /** Both sides have exactly these paths, and each of them alone delivers every message. */
    expectPaths(...pairs: Pair[]) {
      expect(pathsOf(endA)).toEqual(pairs.map(([one, other]) => `${one} > ${other} active`).sort());
      expect(pathsOf(endZ)).toEqual(pairs.map(([one, other]) => `${other} > ${one} active`).sort());
      for (const pair of pairs) {
        const others = pairs.filter((each) => each !== pair).flat();
        for (const address of others) bench.name(address, `${/[24]$/.test(address) ? 'Z' : 'A'}0`);
        const repair = bench.lose(/[AZ]0 /, Infinity);
        world.run(8_000);
        bench.clock.run(2_000);
        const all = Array.from({ length: sent }, (_, index) => String(index));
        expect([endA.messages, endZ.messages]).toEqual([all, all]);
        repair();
        for (const address of others) bench.name(address, `${/[24]$/.test(address) ? 'Z' : 'A'}9`);
        world.run(6_000);
      }
    },
  };
  return world;
}

function pathsOf({ association }: TestEnd): string[] {
  return association
    .status()
    .paths.map(({ localAddress, address, state }) => `${localAddress} > ${address} ${state}`)
    .sort();
}

const first = ['10.0.0.1', '10.0.0.2'] as const;
const second = ['10.1.0.1', '10.1.0.2'] as const;

describe.each(['mobile', 'fixed'] as const)('with a %s opener', (role) => {
  describe.each(['a', 'z'] as const)('an address of %s is replaced', (side) => {
    const [old, fresh] = side === 'a' ? [first[0], '10.0.0.3'] : [first[1], '10.0.0.4'];
    const replaced = first.map((address) => (address === old ? fresh : address));

    test.each([0, 3_000, 60_000])('%i ms after it was lost', (gapMs) => {
      const world = connected({ role });
      world[side].loseAddress(old);
      world.run(gapMs);
      world.gain(world[side], fresh);
      world.run(3_000);
      world.expectPaths(replaced, second);
    });

    test('by one that came before it went', () => {
      const world = connected({ role });
      world.gain(world[side], fresh);
      world.run(20_000);
      expect(world.changes()).toEqual([]);
      world[side].loseAddress(old);
      world.run(3_000);
      world.expectPaths(replaced, second);
    });

    test('also if the peer lacks the option', () => {
      const world = connected({ role, adds: { a: side === 'a', z: side === 'z' } });
      world[side].loseAddress(old);
      world.gain(world[side], fresh);
      world.run(3_000);
      world.expectPaths(replaced, second);
    });
  });

  test.each([
    ['a', 'z', 0],
    ['a', 'z', 30_000],
    ['z', 'a', 30_000],
  ] as const)('a network that %s joins, and %s %i ms later, becomes a path', (one, other, laterMs) => {
    const world = connected({ role, homes: 1 });
    const addresses = { a: second[0], z: second[1] };
    world.gain(world[one], addresses[one]);
    world.run(laterMs);
    world.gain(world[other], addresses[other]);
    world.run(8_000);
    world.expectPaths(first, second);
  });

  test('a network that gets other numbers stays a path', () => {
    const world = connected({ role });
    world.a.loseAddress(first[0]);
    world.z.loseAddress(first[1]);
    world.run(2_000);
    world.gain(world.a, '10.5.0.1');
    world.gain(world.z, '10.5.0.2');
    world.run(8_000);
    world.expectPaths(['10.5.0.1', '10.5.0.2'], second);
  });

  test('a network whose addresses return is used again', () => {
    const world = connected({ role });
    world.a.loseAddress(first[0]);
    world.z.loseAddress(first[1]);
    world.run(20_000);
    world.gain(world.a, first[0]);
    world.gain(world.z, first[1]);
    world.run(8_000);
    world.expectPaths(first, second);
  });
});

test('a lost offer, and a lost answer to it, are repeated', () => {
  const world = connected({ homes: 1 });
  world.gain(world.a, second[0]);
  world.run(20_000);
  world.bench.lose(/^Z.* chunk 190/, 2);
  world.bench.lose(/^A.* chunk 190/, 2);
  world.gain(world.z, second[1]);
  world.run(16_000);
  world.expectPaths(first, second);
  world.changes();
  world.run(20_000);
  expect(world.changes()).toEqual([]);
});

describe.each(['a', 'z'] as const)('a bridge of %s', (side) => {
  test('that comes and goes costs no packet', () => {
    const world = connected();
    for (let count = 0; count < 20; count += 1) {
      world.gain(world[side], '172.18.0.1');
      world.run(2_500);
      world[side].loseAddress('172.18.0.1');
      world.run(500);
    }
    expect(world.changes()).toEqual([]);
  });

  test('that stays is offered once, whatever further addresses it gets', () => {
    const world = connected();
    world.gain(world[side], '172.18.0.1');
    world.run(20_000);
    world.gain(world[side], '172.18.0.7');
    world.run(20_000);
    expect(world.changes()).toEqual(Array(2).fill(expect.stringContaining('chunk 190')));
    world.expectPaths(first, second);
  });
});

test('no offer goes to a peer that has not announced the chunk', () => {
  const world = connected({ homes: 1, adds: { a: true, z: false } });
  world.gain(world.a, second[0]);
  world.gain(world.z, second[1]);
  world.run(20_000);
  expect(world.changes()).toEqual([]);
  world.expectPaths(first);
});

test('an address that the peer rejects is not requested over and over', () => {
  const world = connected({ role: 'fixed', limits: { maxPeerAddresses: 2 } });
  world.gain(world.a, '10.5.0.1');
  world.gain(world.z, '10.5.0.2');
  world.run(20_000);
  expect(world.changes().join()).toContain('resource-shortage');
  world.run(20_000);
  expect(world.changes()).toEqual([]);
  world.expectPaths(first, second);
});

test("without the option, a 'fixed' endpoint adds no address", () => {
  const world = connected({ adds: { a: false, z: false } });
  world.z.loseAddress(first[1]);
  world.gain(world.z, '10.0.0.4');
  world.run(20_000);
  expect([world.changes(), world.endZ.association.localAddresses]).toEqual([[], [second[1]]]);
});
