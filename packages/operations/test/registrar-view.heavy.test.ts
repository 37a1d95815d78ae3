import { associationAcceptor, type Channel, codecChannelDefaults, enrpCodec } from '@rserpool/pool-engine';
import { type EnrpMessage, poolHandle } from '@rserpool/wire';
import { Network, PoolElement, Registrar } from 'rserpool';
import { afterEach, describe, expect, test } from 'vitest';
import { drainServers } from '../src/operations.ts';
import { EnrpClient } from '../src/registrar-view/enrp-client.ts';
import { readRegistrar } from '../src/registrar-view/read-registrar.ts';
import { jsonText } from '../../cli/src/output/output.ts';
import { stateJson } from '../../pool/src/http/state-json.ts';

const network = await Network.open({});
const { host } = network;
const endings: (() => void | Promise<void>)[] = [];

afterEach(async () => {
  for (const end of endings.splice(0).reverse()) await end();
});

async function clientOf(address: string, timeoutMs = 20_000): Promise<EnrpClient> {
  const client = new EnrpClient({
    transport: network.transport,
    host,
    remote: await network.resolve(address, 'test', 'any port'),
    remoteText: address,
    ownId: 99,
    timeoutMs,
  });
  endings.push(() => client.close());
  return client;
}

test('reads a handlespace of many pages', async () => {
  const registrar = await Registrar.start({
    asap: '127.0.0.1:0',
    enrp: '127.0.0.1:0',
    limits: { elementsPerTablePage: 2 },
  });
  endings.push(() => registrar.stop());
  for (let number = 1; number <= 7; number++) {
    const element = await PoolElement.register({
      pool: number % 2 === 0 ? 'Even' : 'Odd',
      elementId: number,
      registrars: [registrar.asapAddress],
      commits: false,
      serve: () => undefined,
    });
    endings.push(() => element.abort());
  }
  const view = await readRegistrar(await clientOf(registrar.enrpAddress));
  expect(JSON.parse(String(await stateJson(registrar)()))).toMatchObject(
    JSON.parse(jsonText({ ...view, peers: undefined })) as object,
  );
  expect(view.pools.map(({ elements }) => elements.map(({ elementId }) => elementId))).toEqual([
    [2, 4, 6],
    [1, 3, 5, 7],
  ]);
  expect(view).toMatchObject({ registrarId: registrar.id, peers: [] });
});

test('the state of many elements is written in short turns, and simultaneous requests share it', async () => {
  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
  endings.push(() => registrar.stop());
  const userTransport = { protocol: 'tcp', port: 1, use: 'data', addresses: ['10.0.0.1'] } as const;
  const policy = { name: 'round-robin' } as const;
  for (let elementId = 1; elementId <= 20_000; elementId += 1) {
    const element = {
      elementId,
      homeRegistrarId: registrar.id,
      registrationLifeMs: 1e6,
      userTransport,
      policy,
    };
    registrar.engine.handlespace.register(poolHandle('Many'), element);
  }
  const state = stateJson(registrar);
  let turns = 0;
  const counting = setInterval(() => (turns += 1), 1);
  const [text, other] = await Promise.all([state(), state()]);
  clearInterval(counting);
  expect(turns).toBeGreaterThan(2);
  expect(other).toBe(text);
  expect(JSON.parse(String(text))).toMatchObject({ pools: [{ poolHandle: 'Many' }], peers: [] });
});

/** A registrar whose responses a test can choose. */
async function fakeRegistrar(
  answer: (message: EnrpMessage, channel: Channel<EnrpMessage>) => void,
): Promise<string> {
  const endpoint = await network.listen(
    await network.resolve('127.0.0.1', 'test', 'any port'),
    associationAcceptor(
      (channel) => ({
        onUp: () => undefined,
        onDown: () => undefined,
        onMessage: (message) => answer(message, channel),
      }),
      enrpCodec(1),
      { host, ...codecChannelDefaults },
    ),
  );
  endings.push(() => endpoint.close());
  return network.addressOf(endpoint.local);
}

describe('registrars of all kinds', () => {
  const header = { senderId: 1, receiverId: 99 };
  const element = {
    elementId: 5,
    homeRegistrarId: 1,
    registrationLifeMs: 1000,
    userTransport: { protocol: 'tcp', port: 1, use: 'data', addresses: ['10.0.0.1'] },
    policy: { name: 'round-robin' },
  } as const;
  const page = { type: 'handle-table-response', ...header, rejected: false, more: false } as const;
  const list = { type: 'list-response', ...header, rejected: false, servers: [] } as const;

  test('one that answers only peers at their announced address, as RSPLIB does, first gets a presence', async () => {
    const requests: string[] = [];
    const address = await fakeRegistrar((message, channel) => {
      requests.push(message.type);
      const known = requests.includes('presence');
      if (message.type === 'presence' && message.server?.transport.port === channel.remote.port)
        channel.send({ type: 'presence', ...header, replyRequired: false, checksum: 0xffff });
      if (message.type === 'handle-table-request') channel.send({ ...page, rejected: !known, pools: [] });
      if (message.type === 'list-request') channel.send(list);
    });
    expect(await readRegistrar(await clientOf(address))).toEqual({
      registrarId: 1,
      pools: [],
      servers: [],
      peers: [],
    });
    expect(requests).toEqual(['handle-table-request', 'presence', 'handle-table-request', 'list-request']);
  });

  test('a pool on several pages is shown once, and entries without an identifier are not peers', async () => {
    let pages = 0;
    const address = await fakeRegistrar((message, channel) => {
      if (message.type === 'handle-table-request') {
        pages++;
        const elements = [{ ...element, elementId: 10 - pages }];
        channel.send({ ...page, more: pages < 3, pools: [{ poolHandle: poolHandle('P'), elements }] });
      }
      const transport = { protocol: 'sctp', port: 9901, use: 'data', addresses: ['10.0.0.1'] } as const;
      if (message.type === 'list-request') {
        channel.send({ ...list, servers: [0, 2, 99].map((registrarId) => ({ registrarId, transport })) });
      }
    });
    const view = await readRegistrar(await clientOf(address));
    expect(view.pools.map(({ elements }) => elements.map(({ elementId }) => elementId))).toEqual([[7, 8, 9]]);
    expect(view.peers.map(({ registrarId }) => registrarId)).toEqual([2]);
  });

  test('one that always announces more pages but sends empty ones does not block the client', async () => {
    const address = await fakeRegistrar((message, channel) => {
      if (message.type === 'handle-table-request') channel.send({ ...page, more: true, pools: [] });
      if (message.type === 'list-request') channel.send(list);
    });
    expect(await readRegistrar(await clientOf(address))).toEqual({
      registrarId: 1,
      pools: [],
      servers: [],
      peers: [],
    });
  });

  test('the order for a server whose certificate has expired goes to its home, which alone can reach it', async () => {
    let state: 'serving' | 'drained' = 'serving';
    const home = await fakeRegistrar((message, channel) => {
      if (message.type === 'drain-request') state = 'drained';
      if (message.type === 'list-request') channel.send(list);
    });
    const transport = await network.resolve(home, 'test', 'enrp');
    const other = await fakeRegistrar((message, channel) => {
      const description = { labels: {}, state, unfit: 'expired' } as const;
      const pools = [
        { poolHandle: poolHandle('P'), elements: [{ ...element, homeRegistrarId: 2, description }] },
      ];
      if (message.type === 'handle-table-request') channel.send({ ...page, pools });
      if (message.type === 'list-request')
        channel.send({ ...list, servers: [{ registrarId: 2, transport }] });
    });
    expect(await drainServers({ registrars: [other], server: 5 })).toMatchObject([{ state: 'drained' }]);
  });

  test('one that is silent', async () => {
    const address = await fakeRegistrar(() => undefined);
    await expect(readRegistrar(await clientOf(address, 100))).rejects.toThrow(
      'no handle-table-response within 100 ms',
    );
  });

  test.each<[string, (message: EnrpMessage, channel: Channel<EnrpMessage>) => void, string]>([
    ['aborts', (_message, channel) => channel.abort(), 'it closed the association'],
    [
      'answers with an error',
      (_message, channel) =>
        channel.send({ type: 'error', ...header, causes: [{ code: 3, data: new Uint8Array() }] }),
      'it answered with an error: cause 0x3',
    ],
    [
      'refuses',
      (message, channel) => {
        if (message.type === 'presence') channel.send({ type: 'presence', ...header, replyRequired: false });
        else channel.send({ ...page, rejected: true, pools: [] });
      },
      'it is still starting',
    ],
  ])('one that %s', async (_name, answer, text) => {
    const address = await fakeRegistrar(answer);
    await expect(readRegistrar(await clientOf(address))).rejects.toThrow(text);
  });
});
