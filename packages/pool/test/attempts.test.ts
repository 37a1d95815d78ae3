import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type {
  Association,
  AssociationHandler,
  Channel,
  ChannelHandler,
  Selection,
} from '@rserpool/pool-engine';
import { poolHandle } from '@rserpool/wire';
import type { AsapMessage, MessageTransport } from '@rserpool/wire';
import { expect, onTestFinished, test, vi } from 'vitest';
import { denialCause } from '../../pool-engine/src/access/denial.ts';
import { ElementAttempts } from '../src/pool-user/element-attempts.ts';
import { preSharedKeyTls } from '../src/index.ts';
import { Network, type NetworkOptions } from '../src/network/network.ts';
import { RegistrarAttempts } from '../src/network/registrar-attempts.ts';

const pool = poolHandle('Orders');
const udpAdvice = /nothing answers over UDP.*firewall.*'tcp'/;
const at = (protocol: 'sctp' | 'tcp'): MessageTransport => ({
  protocol,
  port: 1,
  use: 'data',
  addresses: ['127.0.0.1'],
});
const ignore = (): void => undefined;
const ignoring = { onUp: ignore, onMessage: ignore, onWritable: ignore, onDown: ignore };

/** The records of a client, whose connections do what the test says. Nothing is sent. */
async function newClient(options: NetworkOptions = {}) {
  const network = await Network.open({ environment: false, ...options });
  vi.spyOn(network.host, 'setTimer').mockReturnValue({ cancel: ignore });
  const registrars = new RegistrarAttempts(network);
  const tryRegistrar = (remote: MessageTransport): ChannelHandler<AsapMessage> => {
    let watched: ChannelHandler<AsapMessage> = ignoring;
    registrars.connector((_, handler) => {
      watched = handler;
      return {} as Channel<AsapMessage>;
    })(remote, ignoring);
    return watched;
  };
  let selection: Selection = { ok: false, reason: 'no-registrar' };
  let last = { handler: ignoring as AssociationHandler, association: {} };
  const elements = new ElementAttempts({
    what: "pool 'Orders'",
    registrars,
    labels: undefined,
    addressOf: (transport) => network.addressOf(transport),
    connect: (_, handler) => (last = { handler, association: {} }).association as Association,
    selector: {
      select: (_, onResult) => (onResult(selection), { cancel: ignore }),
      prepare: ignore,
      reportFailure: ignore,
    },
  });
  const tryElement = (remote: MessageTransport): typeof last => (elements.connect(remote, ignoring), last);
  const failToSelect = (reason: 'no-registrar' | 'unknown-pool'): void => {
    selection = { ok: false, reason };
    elements.selector.select(pool, ignore, { exclude: new Set() });
  };
  return { network, registrars, elements, tryRegistrar, tryElement, failToSelect };
}

test('firewalls are named for what cannot be reached over UDP, and for nothing else', async () => {
  const { registrars, elements, tryRegistrar, tryElement } = await newClient();
  const texts = (): boolean[] =>
    [registrars.text, elements.obstacle.text].map((text) => udpAdvice.test(text));
  tryRegistrar(at('tcp'));
  tryElement(at('tcp'));
  expect(texts()).toEqual([false, false]);
  const handlers = [tryRegistrar(at('sctp')), tryElement(at('sctp')).handler];
  expect(texts()).toEqual([true, true]);
  for (const handler of handlers) handler.onUp();
  expect(texts()).toEqual([false, false]);
});

const key = new Uint8Array(32).fill(7);

test.each<[string, NetworkOptions, string[]]>([
  ['TCP', { transport: 'tcp' }, ['sctp']],
  ['TLS', { tls: preSharedKeyTls({ identity: 'pool', key, keyOf: () => key }) }, []],
])('a client on %s probes a registrar only with protocols that it supports', async (_, options, probes) => {
  const { network, tryRegistrar } = await newClient(options);
  const connect = vi.spyOn(network.transport, 'connect').mockReturnValue({} as Association);
  tryRegistrar(at('tcp')).onDown('unreachable');
  expect(connect.mock.calls.map(([remote]) => remote.protocol)).toEqual(probes);
});

test('a registrar that has answered and then hangs is named', async () => {
  const { registrars, tryRegistrar } = await newClient();
  const registrar = tryRegistrar(at('tcp'));
  registrar.onUp();
  registrar.onMessage({ type: 'error', causes: [] });
  expect(registrars.text).toBe('tried tcp://127.0.0.1:1 (has answered before, but is silent)');
});

test("a registrar's denial ends with its connection", async () => {
  const { elements, tryRegistrar, failToSelect } = await newClient();
  const registrar = tryRegistrar(at('tcp'));
  const causes = [denialCause('access denied: not this pool')];
  registrar.onUp();
  registrar.onMessage({
    type: 'handle-resolution-response',
    poolHandle: pool,
    subscribed: false,
    elements: [],
    causes,
  });
  failToSelect('no-registrar');
  expect(elements.obstacle.code).toBe('access-denied');
  registrar.onDown('lost');
  failToSelect('no-registrar');
  expect(elements.obstacle.code).toBe('no-registrar');
});

test.each(['the pool is gone', 'a minute has passed'])("a server's denial ends when %s", async (why) => {
  const { elements, tryElement, failToSelect } = await newClient();
  const { handler, association } = tryElement(at('tcp'));
  handler.onUp();
  elements.found();
  Object.assign(association, { denial: 'access denied: not this identity' });
  handler.onDown('closed', []);
  expect(elements.obstacle.code).toBe('access-denied');
  if (why === 'the pool is gone') failToSelect('unknown-pool');
  else {
    const clock = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 60_000);
    onTestFinished(() => clock.mockRestore());
  }
  expect(elements.obstacle.code).toBe(why === 'the pool is gone' ? 'unknown-pool' : 'no-registrar');
});

async function isRetained(reference: WeakRef<object>): Promise<boolean> {
  await nextTurn();
  setFlagsFromString('--expose-gc');
  (runInNewContext('gc') as () => void)();
  return reference.deref() !== undefined;
}

test('a search keeps only the cause of an ended connection, and nothing after a minute', async () => {
  const { elements, tryElement } = await newClient();
  const failAt = (port: number) => {
    const remote = { ...at('tcp'), port };
    const { handler, association } = tryElement(remote);
    Object.assign(association, { tlsFailure: 'TLS: expired' });
    handler.onDown('unreachable', []);
    return { remote: new WeakRef(remote), association: new WeakRef(association) };
  };
  const first = failAt(1);
  failAt(2);
  expect(await isRetained(first.association)).toBe(false);
  expect(elements.obstacle.text).toContain('tcp://127.0.0.1:1 (TLS: expired)');

  const clock = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 60_000);
  onTestFinished(() => clock.mockRestore());
  failAt(3);
  expect(await isRetained(first.remote)).toBe(false);
  expect(elements.obstacle.text).toBe('the registrar lists tcp://127.0.0.1:3 (TLS: expired)');
});
