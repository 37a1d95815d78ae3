// What a program gets if it names no transport.
import { freePorts } from '@rserpool/testkit';
import { lacks, missingLoopbackMulticast } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { describe, expect, test } from 'vitest';
import { preSharedKeyTls, silent } from '../src/index.ts';
import type { Log, PoolUserOptions, Registrar } from '../src/index.ts';
import { ask, echo, newUser, startElement, startRegistrar } from './world.ts';
import type { ElementOptions } from './world.ts';

const schemeOf = (address: string): string => address.replace(/:.*/, '');
const withoutScheme = (address: string): string => address.replace(/^\w+:\/\//, '');
const protocolsOfPeers = ({ state }: Registrar): unknown[] =>
  state.peers.map(({ transport }) => transport?.protocol);

/** Port 0 would give a UDP port whose number another test may be using for TCP. */
const addressFreeForBoth = async (): Promise<string> => `127.0.0.1:${String(await freePorts(1))}`;

function warningsIn(texts: unknown[]): Log {
  return (level, _, fields) => {
    if (level === 'warn') texts.push(fields?.['text']);
  };
}

async function greet(options: PoolUserOptions): Promise<string> {
  return ask(await newUser([], options).openSession('TestPool', { commits: false }), 'hello');
}

describe('a server', () => {
  test.each<[Partial<ElementOptions>, string]>([
    [{}, 'tcp'],
    [{ multipath: false, backupNetworks: [] }, 'tcp'],
    [{ multipath: 'off' }, 'tcp'],
    [{ multipath: true }, 'sctp'],
    [{ backupNetworks: ['10.64.0.0/16'] }, 'sctp'],
    [{ mtuBytes: 1_400 }, 'sctp'],
    [{ lifelines: false }, 'sctp'],
    [{ listen: 'sctp://127.0.0.1:0' }, 'sctp'],
    [{ listen: '127.0.0.1:0?udp=same' }, 'sctp'],
    [{ asapListen: 'sctp://127.0.0.1:0' }, 'sctp'],
    [{ advertise: { users: 'sctp://127.0.0.1' } }, 'sctp'],
  ])('with %j uses %s, and clients of either transport reach it', async (options, scheme) => {
    const registrars = [withoutScheme((await startRegistrar()).asapAddress)];
    const server = await startElement([], { ...options, registrars, serve: echo('a') });
    expect([schemeOf(server.address), server.state.home?.protocol]).toEqual([scheme, scheme]);
    expect(await greet({ registrars })).toBe('a:hello');
    expect(await greet({ registrars, transport: 'sctp-udp' })).toBe('a:hello');
  });

  test("uses SCTP if its registrar's address names it", async () => {
    const registrars = [`sctp://${withoutScheme((await startRegistrar()).asapAddress)}`];
    expect(schemeOf((await startElement([], { registrars, serve: echo('a') })).address)).toBe('sctp');
  });

  test('is told what to set if its pool uses SCTP', async () => {
    const registrar = await startRegistrar();
    await startElement([registrar], { transport: 'sctp-udp', serve: echo('a') });
    await expect(startElement([registrar], { serve: echo('b'), timeoutMs: Infinity })).rejects.toThrow(
      /registration-rejected.*use sctp, but this one uses tcp.*set RSERPOOL_TRANSPORT=sctp-udp/,
    );
  });

  test('sees the stream of each message', async () => {
    const registrar = await startRegistrar();
    const streams: number[] = [];
    await startElement([registrar], {
      async serve(served) {
        for await (const { streamId } of served) streams.push(streamId);
      },
    });
    const session = await newUser([registrar]).openSession('TestPool', { commits: false });
    for (const streamId of [7, 0, 65_535]) await session.send('x', { streamId });
    await until(() => expect(streams).toEqual([7, 0, 65_535]));
  });
});

describe('an option of SCTP causes one warning', () => {
  const key = new Uint8Array(32).fill(1);
  const tls = preSharedKeyTls({ identity: 'pool', key, keyOf: () => key });

  test.each([
    ['tcp', { transport: 'tcp' }],
    ['tls', { tls }],
  ] as const)('beside the transport %s', async (name, options) => {
    const warnings: unknown[] = [];
    const { asapAddress } = await startRegistrar({
      ...options,
      multipath: true,
      mtuBytes: 9_000,
      log: warningsIn(warnings),
    });
    expect(schemeOf(asapAddress)).toBe(name);
    expect(warnings).toEqual([
      expect.stringContaining(`multipath, mtuBytes, but the transport is '${name}'`),
    ]);
  });

  test('at a client whose servers use TCP', async () => {
    const warnings: unknown[] = [];
    const registrar = await startRegistrar();
    await startElement([registrar], { serve: echo('a') });
    const user = newUser([registrar], { multipath: true, log: warningsIn(warnings) });
    for (const text of ['x', 'y'])
      expect(await ask(await user.openSession('TestPool', { commits: false }), text)).toBe(`a:${text}`);
    expect(warnings).toEqual([
      expect.stringContaining("multipath, but the servers of pool 'TestPool' use TCP"),
    ]);
  });
});

describe('a registrar', () => {
  test.each([
    [undefined, 'tcp'],
    ['tcp', 'tcp'],
    ['sctp-udp', 'sctp'],
  ] as const)('is reached by a peer with the transport %s, over %s', async (transport, protocol) => {
    const first = await startRegistrar();
    await startRegistrar({ transport, peers: [withoutScheme(first.enrpAddress)] });
    await until(() => expect(protocolsOfPeers(first)).toEqual([protocol]));
  });

  test.each(['127.0.0.1', 'localhost'])(
    'loads the pools of a peer at %s that has only SCTP before it serves',
    async (host) => {
      const first = await startRegistrar({ enrp: await addressFreeForBoth(), transport: 'sctp-udp' });
      await startElement([first], { serve: echo('a') });
      const timers = { initializationLimitMs: 60_000, maxTimeNoResponseMs: 60_000 };
      const second = await startRegistrar({
        timers,
        peers: [first.enrpAddress.replace('sctp://127.0.0.1', host)],
      });
      let poolsWhenReady: number | undefined;
      second.on(
        'event',
        () => (poolsWhenReady ??= second.state.ready ? second.state.pools.length : undefined),
      );
      await until(() => expect(poolsWhenReady).toBe(1));
      await until(() => expect(protocolsOfPeers(second)).toEqual(['sctp']));
    },
  );

  test.each([
    ['tcp', 'tcp'],
    ['sctp-udp', 'sctp'],
  ] as const)('tells a client on %s where its peer accepts that protocol', async (transport, protocol) => {
    const first = await startRegistrar();
    const second = await startRegistrar({ peers: [first.enrpAddress] });
    await startElement([second], { serve: echo('a') });
    await until(() => first.state.pools.length === 1 && protocolsOfPeers(first).includes('tcp'));
    const user = newUser([], { transport, registrars: [withoutScheme(first.asapAddress)], log: silent });
    await user.resolve('TestPool');
    await first.stop();
    const port = Number(new URL(second.asapAddress).port);
    await until(async () => {
      await user.resolve('TestPool');
      expect((await user.state())?.home).toMatchObject({ protocol, port });
    });
  });

  test('warns once if a server on TCP keeps those on SCTP out of their pool, and counts each', async () => {
    const warnings: unknown[] = [];
    const registrar = await startRegistrar({ log: warningsIn(warnings), probes: '127.0.0.1:0' });
    await startElement([registrar], { serve: echo('a') });
    for (const mark of ['b', 'c']) {
      const options = { transport: 'sctp-udp', serve: echo(mark), timeoutMs: Infinity } as const;
      await expect(startElement([registrar], options)).rejects.toThrow('registration-rejected');
    }
    expect(warnings).toEqual([
      expect.stringMatching(
        /pool 'TestPool' uses tcp.*use sctp are rejected.*same transport, with RSERPOOL_TRANSPORT/,
      ),
    ]);
    const metrics = await fetch(`http://${registrar.probesAddress}/metrics`);
    expect(await metrics.text()).toMatch(/rejections_total\{.*cause="inconsistentTransportType".*\} 2\n/);
  });

  test('gives an address without a scheme the protocol that its list has not named', async () => {
    const { asapAddresses } = await startRegistrar({ asap: ['127.0.0.1:0', 'tcp://127.0.0.1:0'] });
    expect(asapAddresses.map(schemeOf)).toEqual(['sctp', 'tcp']);
  });

  test('does not start with half of an address', async () => {
    const asap = await addressFreeForBoth();
    await startRegistrar({ asap, transport: 'sctp-udp' });
    await expect(startRegistrar({ asap, log: silent })).rejects.toThrow(/listen-failed.*both TCP and UDP/);
  });
});

test.skipIf(lacks(await missingLoopbackMulticast()))(
  'a server that hears a registrar by multicast uses its own transport',
  async () => {
    const [asapPort = 0, enrpPort = 0] = await freePorts(2);
    const announce = {
      interfaces: ['127.0.0.1'],
      asapGroup: `224.0.1.185:${asapPort}`,
      enrpGroup: `224.0.1.184:${enrpPort}`,
    };
    await startRegistrar({ announce, timers: { mentorDiscoveryMs: 1, serverAnnounceMs: 20 } });
    for (const [transport, protocol] of [
      ['auto', 'tcp'],
      ['sctp-udp', 'sctp'],
    ] as const) {
      const server = await startElement([], {
        pool: protocol,
        announce,
        transport,
        serve: echo('a'),
        timeoutMs: Infinity,
      });
      expect(server.state.home?.protocol).toBe(protocol);
    }
  },
);
