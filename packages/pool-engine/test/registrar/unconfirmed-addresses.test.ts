import { CauseCode } from '@rserpool/wire';
import type { AsapMessage } from '@rserpool/wire';
import { expect, it } from 'vitest';
import type { Channel, ChannelHandler } from '../../src/port/channel.ts';
import { echoPool, elementAt } from './support/asap-client.ts';
import { RegistrarWorld, transportAt } from './support/registrar-world.ts';

/** An element behind an SCTP association whose peer names more addresses than it has answered at (RFC 9260 section 5.4). */
function multihomed(unconfirmedAddresses: string[]): {
  world: RegistrarWorld;
  received: AsapMessage[];
  register: (...addresses: string[]) => void;
  confirm: () => void;
  users: () => unknown;
} {
  const world = new RegistrarWorld(1);
  const { engine } = world.registrar('r1', 1);
  world.clock.runFor(100);
  const received: AsapMessage[] = [];
  const addresses = ['10.0.0.1'];
  const channel: Channel<AsapMessage> = {
    get remote() {
      return { ...transportAt('', 7001), addresses: [...addresses] };
    },
    unconfirmedAddresses,
    local: transportAt('r1', 3863),
    send: (message) => received.push(message),
    roundTripTimeMs: () => undefined,
    close: () => undefined,
    abort: () => undefined,
    unreadBytes: 0,
  };
  const handler: ChannelHandler<AsapMessage> = engine.acceptAsap(channel);
  return {
    world,
    received,
    register: (...named) => {
      const userTransport = { ...transportAt('', 7), addresses: named };
      const element = elementAt('', 17, { userTransport });
      handler.onMessage({ type: 'registration', poolHandle: echoPool, element });
    },
    confirm: () => addresses.push(...unconfirmedAddresses.splice(0, 1)),
    users: () => engine.handlespace.find(echoPool, 17)?.userTransport,
  };
}

it('an element is registered at once where it has answered, and at its other addresses when it has answered there', () => {
  const { world, received, register, confirm, users } = multihomed(['10.0.0.2']);
  register('10.0.0.1', '10.0.0.2');
  expect(received).toMatchObject([{ type: 'registration-response', rejected: false }]);
  expect(users()).toMatchObject({ addresses: ['10.0.0.1'] });
  confirm();
  world.clock.runFor(60);
  expect(users()).toMatchObject({ addresses: ['10.0.0.1', '10.0.0.2'] });
  expect(received).toHaveLength(1);
});

it('an element that serves at an unconfirmed address only waits for that address', () => {
  const { world, received, register, confirm, users } = multihomed(['10.0.0.2']);
  register('10.0.0.2');
  world.clock.runFor(500);
  expect(received).toEqual([]);
  confirm();
  world.clock.runFor(500);
  expect(received).toMatchObject([{ rejected: false }]);
  expect(users()).toMatchObject({ addresses: ['10.0.0.2'] });
});

it('an address that a liar has named never counts: the element is refused', () => {
  const { world, received, register } = multihomed(['10.0.0.9']);
  register('10.0.0.9');
  world.clock.runFor(10_000);
  expect(received).toMatchObject([{ rejected: true, causes: [{ code: CauseCode.invalidValues }] }]);
});
