// Every role against every operation, at registrars and a server that are processes of their own.
import { asapCodec, denialIn } from '@rserpool/pool-engine';
import { type AsapMessage, poolHandle } from '@rserpool/wire';
import { logLine, Network, PoolElement, PoolUser, Registrar, type SecurityOptions, silent } from 'rserpool';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { connectEnrp } from '../src/registrar-view/enrp-client.ts';
import { readPeers } from '../src/registrar-view/read-registrar.ts';
import { CliProcess, endAll, startRegistrar } from '@rserpool/testkit/cli-process';
import { runHere } from '../../cli/test/run-here.ts';
import { TestKeys } from './test-keys.ts';

const access = `registrar registrar
server serve orders
rival serve orders
bank serve payments
bank use payments
client use orders
operator operate
`;
const identities = ['registrar', 'server', 'rival', 'bank', 'client', 'operator', 'unlisted'];
const element = { poolHandle: poolHandle('orders'), elementId: 7 };
const waiting = { timeout: 20_000 };

const keys = new TestKeys();
await keys.update(`${access}unlisted operate`);
await keys.update(access);
const pskFile = keys.write(
  'psk.txt',
  identities.map((name, index) => `${name}:${String(index).repeat(64)}\n`).join(''),
);
afterAll(() => keys.remove());

const proofs = [
  {
    proof: 'certificates',
    flags: (identity: string) => keys.as(identity),
    options: (identity: string): SecurityOptions => ({ credential: keys.path(identity) }),
  },
  {
    proof: 'pre-shared keys',
    flags: (identity: string) => [
      '--tls-psk-file',
      pskFile,
      '--tls-psk-identity',
      identity,
      '--access',
      keys.path('access.txt'),
    ],
    options: (pskIdentity: string): SecurityOptions => ({ tlsFiles: { pskFile, pskIdentity } }),
  },
];

/** Any failure but a denial fails the test. */
async function whoMay(operation: (identity: string) => Promise<unknown>): Promise<string[]> {
  const allowed: string[] = [];
  for (const identity of identities)
    await operation(identity).then(
      () => allowed.push(identity),
      (thrown: unknown) => expect(String(thrown)).toContain('access denied'),
    );
  return allowed;
}

describe.each(proofs)('with $proof', ({ flags, options }) => {
  let home: Awaited<ReturnType<typeof startRegistrar>>;
  let other: typeof home;
  let serverAddress = '';

  beforeAll(async () => {
    home = await startRegistrar(...flags('registrar'));
    const server = new CliProcess([
      'serve',
      'echo',
      '--pool',
      'orders',
      '--id',
      '7',
      '--json',
      '--registrar',
      home.asap,
      ...flags('server'),
    ]);
    serverAddress = String((await server.event('ready'))['address']);
    other = await startRegistrar('--peer', home.enrp, ...flags('registrar'));
    return endAll;
  });

  const client = (identity: string, registrar = other.asap) => ({
    ...options(identity),
    registrars: [registrar],
    log: silent,
  });

  async function reach(identity: string, address: string) {
    const network = await Network.open({ ...options(identity), log: silent });
    onTestFinished(() => network.security.close());
    return { network, remote: await network.resolve(address, 'address', 'any port') };
  }

  async function command(identity: string, ...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await runHere([...args, ...flags(identity)]);
    if (code !== 0) throw new Error(stderr);
    return stdout;
  }

  test('register', async () => {
    const register = async (identity: string) =>
      (
        await PoolElement.register({
          pool: 'orders',
          commits: false,
          serve: () => undefined,
          ...client(identity),
        })
      ).deregister();
    expect(await whoMay(register)).toEqual(['server', 'rival']);
  });

  test('resolve', async () => {
    const resolve = (identity: string) => command(identity, 'resolve', 'orders', '--registrar', other.asap);
    expect(await whoMay(resolve)).toEqual(['registrar', 'server', 'rival', 'client', 'operator']);
  });

  test('talk to a server, also without asking a registrar', async () => {
    const talk = async (identity: string) => {
      const { network, remote } = await reach(identity, serverAddress);
      await new Promise<void>((resolve, reject) => {
        const association = network.transport.connect(remote, {
          onUp: () => association.send({ payloadProtocolId: 0, streamId: 0, data: Uint8Array.of(1) }),
          onMessage: () => {
            resolve();
            association.close();
          },
          onWritable: () => undefined,
          onDown: () => reject(new Error(association.denial)),
        });
      });
    };
    expect(await whoMay(talk)).toEqual(['client']);
  });

  test.each(['bank', 'operator'])('the session of %s fails with the reason', async (identity) => {
    const user = new PoolUser(client(identity));
    onTestFinished(() => user.close());
    const request = async () =>
      (await user.openSession('orders', { commits: false, deadlineMs: 1_000 })).request('hello');
    await expect(request()).rejects.toThrow(`'${identity}' may not use pool 'orders'`);
  });

  test('read the handlespace', async () => {
    expect(await whoMay((identity) => command(identity, 'dump', other.enrp))).toEqual([
      'registrar',
      'operator',
    ]);
    expect((await fetch(`${other.http}/state`)).status).toBe(403);
  });

  test('drain, through a registrar that is not the home', async () => {
    const order = async (identity: string) => {
      const { network, remote } = await reach(identity, other.enrp);
      const enrp = connectEnrp(network, { remote, remoteText: other.enrp, timeoutMs: 10_000 });
      enrp.send({ type: 'drain-request', senderId: enrp.ownId, receiverId: 0, action: 'drain', ...element });
      await readPeers(enrp).finally(() => enrp.close());
    };
    expect(await whoMay(order)).toEqual(['operator']);
    await expect
      .poll(() => command('operator', 'dump', other.enrp), waiting)
      .toMatch(/0x00000007 .* drained +server/);
    expect(await command('operator', 'drain', other.enrp, '--server', '7', '--resume')).toContain(
      'is in service',
    );
  });

  test('join as a registrar', async () => {
    const join = async (identity: string) => {
      const lines: string[] = [];
      const registrar = await Registrar.start({
        ...options(identity),
        asap: '127.0.0.1:0',
        enrp: '127.0.0.1:0',
        peers: [home.enrp],
        log: (_, event, fields = {}) => lines.push(logLine(event, fields)),
      });
      await expect.poll(() => registrar.whyNotReady, waiting).not.toBe('initializing');
      const { ready, pools } = registrar.state;
      await registrar.stop();
      expect(pools).toHaveLength(ready ? 1 : 0);
      if (!ready) throw new Error(lines.join('\n'));
    };
    expect(await whoMay(join)).toEqual(['registrar']);
  });

  test('another server of the pool can neither replace nor remove an element, at any registrar', async () => {
    for (const { asap } of [home, other]) {
      const replacing = PoolElement.register({
        pool: 'orders',
        elementId: 7,
        commits: false,
        serve: () => undefined,
        ...client('rival', asap),
      });
      await expect(replacing).rejects.toThrow('element 0x00000007 belongs to another identity');
      const { network, remote } = await reach('rival', asap);
      const answer = await new Promise<AsapMessage>((onMessage) => {
        const channel = network.connector(asapCodec)(remote, {
          onUp: () => undefined,
          onMessage,
          onDown: () => undefined,
        });
        channel.send({ type: 'deregistration', ...element });
      });
      expect('causes' in answer && denialIn(answer.causes)).toContain('another identity');
    }
  });

  test('denials are logged and counted', async () => {
    await command('bank', 'resolve', 'orders', '--registrar', home.asap).catch(() => undefined);
    await home.process.line("'bank' may not use pool 'orders'", 'stderr');
    expect(await (await fetch(`${home.http}/metrics`)).text()).toMatch(/access_denials_total{.*} [1-9]/);
  });

  test('the element keeps its owner when its registrar dies', async () => {
    home.process.kill('SIGKILL');
    await expect
      .poll(() => command('operator', 'dump', other.enrp), waiting)
      .toMatch(/\(this\).*0x00000007 [^\n]* serving +server/s);
  });
});

test('a client refuses a registrar and a server whose identities lack those roles', async () => {
  const lax = { access: keys.write('lax.txt', `${access}bank registrar\nbank serve *`), log: silent };
  const start = (identity: string) =>
    Registrar.start({ ...lax, credential: keys.path(identity), asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
  for (const [identity, message] of [
    ['bank', "'bank' lacks the role 'registrar'"],
    ['registrar', "'bank' may not serve pool 'orders'"],
  ] as const) {
    const registrar = await start(identity);
    const registrars = [registrar.asapAddress];
    const server = await PoolElement.register({
      ...lax,
      credential: keys.path('bank'),
      registrars,
      pool: 'orders',
      commits: false,
      serve: () => undefined,
    });
    const user = new PoolUser({ credential: keys.path('client'), registrars, log: silent });
    await expect(user.openSession('orders', { commits: false, timeoutMs: 1_500 })).rejects.toThrow(message);
    await Promise.all([user.close(), server.abort()]);
    await registrar.stop();
  }
});
