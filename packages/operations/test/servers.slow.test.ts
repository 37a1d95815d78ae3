// `rserpool/operations`, and what the commands say about servers that are not serving.
import { readFileSync } from 'node:fs';
import type { ViewJson } from '@rserpool/live-page/view-json';
import { PoolElement, type PoolElementOptions, Registrar, RSerPoolError, silent } from 'rserpool';
import { connect, serve } from 'rserpool/rpc';
import { expect, onTestFinished, test, vi } from 'vitest';
import { defaultProtocol } from '../../../test/support/use-sctp.ts';
import { runHere } from '../../cli/test/run-here.ts';
import { stateJson } from '../../pool/src/http/state-json.ts';
import { drainServers, listServers, resumeServers } from '../src/operations.ts';
import { Registrars } from '../src/registrar-view/registrars.ts';
import { TestKeys } from './test-keys.ts';

const waiting = { timeout: 20_000 };

/** @param credential of each identity; without it there is no TLS */
async function startSite(credential: (identity: string) => string | undefined = () => undefined) {
  const local = { asap: '127.0.0.1:0', enrp: '127.0.0.1:0', registrarId: 0xa1, log: silent };
  const registrar = await Registrar.start({ ...local, credential: credential('registrar') });
  onTestFinished(() => registrar.stop());
  const as = (identity: string) => ({
    registrars: [registrar.asapAddress],
    credential: credential(identity),
    log: silent,
  });
  const operator = { ...as('operator'), registrars: [registrar.enrpAddress] };
  const add = async (elementId: number, options: Partial<PoolElementOptions> = {}) => {
    const element = await PoolElement.register({
      ...{ ...as('server'), pool: 'orders', elementId, service: `tcp:${8080 + elementId}`, allowDrain: true },
      drainTimeoutMs: 0, // no program has that port
      ...{ labels: { host: `web-${elementId}`, version: '1.4' }, healthCheckIntervalMs: 20, ...options },
    });
    onTestFinished(() => element.deregister(200));
    return element;
  };
  const states = async () => (await listServers(operator)).map(({ state }) => state).join();
  const secured = operator.credential === undefined ? [] : ['--credential', operator.credential];
  const run = (command: string, ...args: string[]) =>
    runHere([command, registrar.enrpAddress, ...secured, ...args]);
  return { registrar, as, operator, add, states, run };
}

/** A health check that fails while there is a reason. */
function health(): { reason: string | undefined; readonly healthy: () => boolean } {
  const check = {
    reason: undefined as string | undefined,
    healthy: () => {
      if (check.reason !== undefined) throw new Error(check.reason);
      return true;
    },
  };
  return check;
}

test('dump prints the columns that the manual shows, and its counts and those of top leave out a sick server', async () => {
  const { registrar, add, operator, states, run } = await startSite();
  const disk = health();
  await Promise.all([add(1), add(2, { healthy: disk.healthy }), add(3)]);
  disk.reason = 'the disk is full';
  await drainServers({ ...operator, server: 3 });
  await expect.poll(states, waiting).toBe('serving,sick,drained');

  const manual = readFileSync(new URL('../../../docs/operations/monitoring.md', import.meta.url), 'utf8');
  const [, shown = ''] = /\$ npx rserpool dump .*\n([^`]*)\n```/.exec(manual) ?? [];
  const anywhere = (text: string) => text.replaceAll(/\/[\d.]+:\d+/g, '/ADDRESS').replaceAll(/ +/g, ' ');
  const lines = anywhere((await run('dump')).stdout).split('\n');
  expect(lines).toEqual([
    'registrar 0x000000a1: 1 pool, 2 servers (2 own), 0 peers; besides them 1 sick',
    '',
    'pool server policy home life address registers from',
    `orders 0x00000001 round-robin 0x000000a1 (this) 300s tcp/ADDRESS ${defaultProtocol()}/ADDRESS`,
    `orders 0x00000002 round-robin 0x000000a1 (this) 300s tcp/ADDRESS ${defaultProtocol()}/ADDRESS`,
    `orders 0x00000003 round-robin 0x000000a1 (this) 300s tcp/ADDRESS ${defaultProtocol()}/ADDRESS`,
    '',
    'server host version state identity labels reason',
    '0x00000001 web-1 1.4 serving - - -',
    '0x00000002 web-2 1.4 sick - - the disk is full',
    '0x00000003 web-3 1.4 drained - - by an operator',
  ]);
  for (const titles of [lines[2], lines[7]]) expect(anywhere(shown)).toContain(`\n${titles}`);
  const dumped: unknown = JSON.parse((await run('dump', '--json')).stdout);
  const { pools, servers } = JSON.parse(String(await stateJson(registrar)())) as Record<string, unknown>;
  expect(dumped).toEqual(expect.objectContaining({ pools, servers }));
  expect(dumped).toMatchObject({
    pools: [{ elements: [{ elementId: 1 }, { elementId: 3, description: { state: 'drained' } }] }],
    servers: [
      { state: 'serving', reason: '' },
      { poolHandle: 'orders', state: 'sick', reason: disk.reason },
      { state: 'drained' },
    ],
  });
  const view = JSON.parse((await run('top', '--json')).stdout) as ViewJson;
  expect(view.components.map(({ name }) => name)).toEqual(['R1', '1', '3']);
  expect(view.unfit).toMatchObject([{ name: '2', server: { state: 'sick', reason: disk.reason } }]);
  expect(Object.fromEntries(view.totals)).toMatchObject({ elements: '2', sick: '1', drained: '1' });
  expect((await run('top')).stdout).toMatch(/orders +0x00000002 +web-2 +sick +the disk is full\n/);
});

test('a sick server is drained and resumed over TLS, does not count as the one that is left, and cannot write to the terminal', async () => {
  const keys = new TestKeys();
  onTestFinished(() => keys.remove());
  await keys.update(undefined, { days: 5 });
  const { add, as, operator, states, run } = await startSite((identity) => keys.path(identity));
  const disk = health();
  await Promise.all([add(1), add(2, { healthy: disk.healthy })]);
  disk.reason = 'full\u001b[2J\n\u009b\u202e!';
  await expect.poll(states, waiting).toBe('serving,sick');
  await expect(drainServers({ ...operator, server: 'web-1' })).rejects.toMatchObject({ code: 'in-use' });
  await expect(listServers({ ...operator, credential: as('client').credential })).rejects.toMatchObject({
    code: 'access-denied',
  });

  expect((await run('drain', '--server', 'web-2')).stdout).toBe(
    'orders 0x00000002 on web-2 is drained, and sick',
  );
  expect(await states()).toBe('serving,drained');
  expect(await run('drain', '--server', 'web-2', '--resume')).toMatchObject({
    code: 0,
    stdout: 'orders 0x00000002 on web-2 is resumed, but sick: full [2J !',
  });
  const [{ certificateExpiresAtMs = 0, identity } = {}] = await listServers(operator);
  expect(identity).toBe('server');
  for (const command of ['dump', 'top']) {
    const { stdout } = await run(command);
    expect(stdout).toContain(new Date(certificateExpiresAtMs).toISOString().replace('.000', ''));
    expect(stdout).not.toMatch(/[^\P{C}\n]/u);
  }
});

test.each([
  ['draining', 'is drained'],
  ['leaving', 'has left'],
])('a drain does not end while a call runs at a server that is %s', async (state, outcome) => {
  const { as, operator, states, run } = await startSite();
  let finish: ((result: string) => void) | undefined;
  const till = { pay: () => new Promise<string>((resolve) => (finish = resolve)) };
  const server = await serve('till', till, {
    ...as('server'),
    allowDrain: true,
    methods: ['pay'],
    once: ['pay'],
    drainTimeoutMs: 100_000,
  });
  onTestFinished(() => server.drain());
  const pool = connect<typeof till>('till', { ...as('client'), timeoutMs: 100_000 });
  onTestFinished(() => pool.close());
  const paid = pool.pay();
  await expect.poll(() => finish, waiting).toBeDefined();
  if (state === 'leaving') {
    void server.drain();
    await expect.poll(states, waiting).toBe('leaving');
  }

  const order = ['--pool', 'till', '--force'];
  await expect
    .poll(() => run('drain', ...order, '--timeout', '300ms'), waiting)
    .toMatchObject({
      code: 1,
      stdout: '',
      stderr: expect.stringContaining(
        'the drain goes on until calls, sessions and connections have ended',
      ) as unknown,
    });
  expect((await run('dump')).stdout).toContain(` ${state} `);
  expect(await listServers(operator)).toMatchObject([
    state === 'leaving' ? { state } : { state: 'drained', isDraining: true },
  ]);

  const read = vi.spyOn(Registrars.prototype, 'read');
  onTestFinished(() => read.mockRestore());
  const draining = run('drain', ...order);
  await expect.poll(() => read.mock.settledResults[0]?.type, waiting).toBe('fulfilled');
  finish?.('paid');
  expect(await paid).toBe('paid');
  expect((await draining).stdout).toContain(outcome);
});

test('a server is not drained while a handler outlives its call, but a stream without a reader does not hold it up', async () => {
  const { as, operator, run } = await startSite();
  let finish: (() => void) | undefined;
  const till = {
    pay: () => new Promise<void>((resolve) => (finish = resolve)),
    async *news() {
      yield 'first';
      await new Promise(() => undefined);
    },
  };
  const server = await serve('till', till, {
    ...as('server'),
    methods: ['pay', 'news'],
    allowDrain: true,
    drainTimeoutMs: 100,
  });
  onTestFinished(() => server.drain());
  const pool = connect<typeof till>('till', { ...as('client'), timeoutMs: 100_000 });
  for await (const item of pool.news()) if (item === 'first') break;
  const paying = new AbortController();
  const paid = pool.pay(undefined, { signal: paying.signal }).catch(() => undefined);
  await expect.poll(() => finish, waiting).toBeDefined();
  paying.abort();
  await paid;
  await pool.close();

  const draining = drainServers({ ...operator, pool: 'till', force: true, timeoutMs: 100_000 });
  await expect
    .poll(async () => (await run('dump')).stdout, waiting)
    .toMatch(/ draining .*a call that nobody waits for still runs/);
  finish?.();
  expect(await draining).toMatchObject([{ state: 'drained', isDraining: false, reason: 'by an operator' }]);
});

test('a program goes on with the next registrar, at the start and in the middle of a drain', async () => {
  const { registrar, add, operator } = await startSite();
  await Promise.all([add(1), add(2)]);
  const other = await Registrar.start({
    ...{ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', peers: [registrar.enrpAddress] },
    log: (_, event) => {
      if (event === 'drain requested') setImmediate(() => void other.stop());
    },
  });
  onTestFinished(() => other.stop());
  vi.stubEnv('RSERPOOL_REGISTRAR', `tcp://127.0.0.1:9 ${other.enrpAddress} ${registrar.enrpAddress}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  await expect.poll(() => other.state.pools[0]?.elements.length, waiting).toBe(2);
  expect(await drainServers({ labels: { host: 'web-2' }, log: silent })).toMatchObject([
    { pool: 'orders', elementId: 2, address: 'tcp/127.0.0.1:8082', state: 'drained', isDraining: false },
  ]);
  expect(await resumeServers({ ...operator, pool: 'orders' })).toMatchObject([
    { state: 'serving' },
    { state: 'serving' },
  ]);
});

test('a mistake is an RSerPoolError, and drains nothing', async () => {
  const { registrar, add, operator, states } = await startSite();
  await Promise.all([add(1), add(2)]);
  const all = { pool: 'orders', force: true };
  const mistakes: [options: object, code: string, text: string][] = [
    [{}, 'invalid-argument', 'expected pool, server or labels'],
    [{ labels: {}, force: true }, 'invalid-argument', 'expected pool, server or labels'],
    [{ ...all, host: 'web-1' }, 'invalid-argument', "there is no 'host'"],
    [{ ...all, server: undefined }, 'invalid-argument', 'server: expected'],
    [{ ...all, labels: { zone: undefined } }, 'invalid-argument', 'labels: expected'],
    [{ server: 'web-9' }, 'no-element', 'no server matches'],
    [{ ...all, signal: AbortSignal.abort() }, 'aborted', 'aborted'],
    [{ ...all, registrars: [registrar.asapAddress] }, 'no-registrar', 'its port for clients (ASAP)'],
  ];
  for (const [options, code, text] of mistakes) {
    const error: unknown = await drainServers({ ...operator, ...options }).catch((thrown: unknown) => thrown);
    expect(error, text).toBeInstanceOf(RSerPoolError);
    expect(error).toMatchObject({ code, message: expect.stringContaining(text) as unknown });
  }
  expect(await states()).toBe('serving,serving');
});
