import { connect, createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { freePorts } from '@rserpool/testkit';
import { until } from '@rserpool/testkit/until';
import { afterEach, expect, test } from 'vitest';
import { ask, echo, newUser, startElement, startRegistrar } from './world.ts';

const endings: (() => void)[] = [];

afterEach(() => {
  for (const end of endings.splice(0)) end();
});

interface ForwardedPort {
  /** From outside. */
  readonly address: string;
  connections: number;
}

/** Port forwarding, as of a container or an address translation. */
/** @param target `host:port` */
async function forwardPort(target: string): Promise<ForwardedPort> {
  const server = createServer((outside) => {
    forwarded.connections++;
    const [host = '', port] = target.split(':');
    const inside = connect({ host, port: Number(port) });
    outside.pipe(inside).pipe(outside);
    for (const [one, other] of [
      [outside, inside],
      [inside, outside],
    ] as const) {
      one.on('error', () => undefined);
      one.on('close', () => other.destroy());
    }
    endings.push(() => outside.destroy());
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  endings.push(() => server.close());
  const forwarded: ForwardedPort = {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    connections: 0,
  };
  return forwarded;
}

async function freeAddress(): Promise<string> {
  return `127.0.0.1:${String(await freePorts(1))}`;
}

test('an element behind port forwarding is reached where it says, by users and by a registrar that takes over', async () => {
  const first = await startRegistrar({ transport: 'tcp', registrarId: 1 });
  const second = await startRegistrar({
    transport: 'tcp',
    registrarId: 2,
    peers: [first.enrpAddress],
    advertise: { asap: '127.0.0.1:1' }, // nobody is there: the element hears of this registrar, but has to be called
  });
  await until(() => second.state.ready && first.state.peers.length === 1);
  const listen = await freeAddress();
  const asapListen = await freeAddress();
  const users = await forwardPort(listen);
  const registrars = await forwardPort(asapListen);
  const element = await startElement([first], {
    transport: 'tcp',
    elementId: 7,
    listen,
    asapListen,
    advertise: { users: users.address, registrars: registrars.address },
    serve: echo('x'),
  });
  expect(element.address).toBe(`tcp://${users.address}`);
  const session = await newUser([second]).openSession('TestPool', { commits: false });
  expect(await ask(session, 'a')).toBe('x:a');
  expect(users.connections).toBe(1);
  const [copy] = second.state.pools[0]?.elements ?? [];
  expect(`127.0.0.1:${copy?.asapTransport?.port}`, 'where a registrar that takes over calls it').toBe(
    registrars.address,
  );
  await first.stop();
  await until(() => element.state.homeRegistrarId === 2);
  expect(second.state.pools[0]?.elements.map(({ elementId }) => elementId)).toEqual([7]);
});

test('registrars behind port forwarding tell each other how they are reached', async () => {
  const inside = await freeAddress();
  const forwarded = await forwardPort(inside);
  const transport = 'tcp';
  const hidden = await startRegistrar({
    transport,
    registrarId: 1,
    enrp: inside,
    advertise: { enrp: forwarded.address },
  });
  const known = await startRegistrar({ transport, registrarId: 2, peers: [forwarded.address] });
  await until(() => known.state.ready && known.state.peers.length === 1);
  const late = await startRegistrar({ transport, registrarId: 3, peers: [known.enrpAddress] });
  await until(() => late.state.ready && hidden.state.peers.length === 2);
  const told = (): number | undefined =>
    late.state.peers.find(({ registrarId }) => registrarId === 1)?.transport?.port;
  await until(() => told() !== undefined);
  expect(`127.0.0.1:${told()}`).toBe(forwarded.address);
});

test('advertised addresses without ports get the bound ones', async () => {
  const registrar = await startRegistrar({ transport: 'tcp' });
  const asapListen = await freeAddress();
  const advertise = { users: '127.0.0.1', registrars: '127.0.0.1' };
  await startElement([registrar], { transport: 'tcp', asapListen, advertise, serve: echo('x') });
  expect(await ask(await newUser([registrar]).openSession('TestPool', { commits: false }), 'a')).toBe('x:a');
  expect(`127.0.0.1:${registrar.state.pools[0]?.elements[0]?.asapTransport?.port}`).toBe(asapListen);
});

test('an advertised address of another protocol needs a port', async () => {
  const transport = 'sctp-udp';
  const registrar = await startRegistrar({ transport });
  await expect(
    startElement([registrar], { transport, advertise: { users: 'tcp://127.0.0.1' }, serve: echo('x') }),
  ).rejects.toThrow("advertise.users: expected a port, or the protocol of 'listen'");
});

test('an SCTP endpoint accepts its own port and the advertised one, at one UDP port', async () => {
  const transport = 'sctp-udp';
  const [port, outerPort] = await freePorts(2);
  const outer = `127.0.0.1:${outerPort}`;
  const registrar = await startRegistrar({
    transport,
    asap: `127.0.0.1:${port}`,
    advertise: { asap: outer },
  });
  await startElement([registrar], { transport, serve: echo('x') });
  const user = newUser([], { transport, registrars: [`${outer}?udp=${port}`] });
  expect(await ask(await user.openSession('TestPool', { commits: false }), 'a')).toBe('x:a');
});
