import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { readStatus } from '@rserpool/sara';
import { freePorts } from '@rserpool/testkit';
import { CliProcess, endAll, startRegistrar } from '@rserpool/testkit/cli-process';
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { parseSip } from '../../src/sessions/sip/sip-message.ts';
import type { SipMessage } from '../../src/sessions/sip/sip-message.ts';
import { audio, request, response } from '../signalling.ts';
import type { Request } from '../signalling.ts';

afterEach(endAll);

const host = '127.0.0.1';
const patiently = { timeout: 30_000 };
const released = await builtRelease(lastRelease);

/** Bytes of a message, with the length that TCP needs. */
const wire = (text: string): string => text.replace('\n', '\nContent-Length: 0\n').replaceAll('\n', '\r\n');

/** A pool whose servers accept everything, but let INVITEs ring until the test answers. */
async function startPool() {
  const [sip = 0, ...ports] = await freePorts(5);
  const { asap } = await startRegistrar();
  const http = (id: number) => ({ host, port: ports[1 + id] ?? 0 });
  const addServer = async (options = '') => {
    const socket = createSocket('udp4').bind(0, host);
    onTestFinished(() => void socket.close());
    await once(socket, 'listening');
    const { port } = socket.address();
    const requests: SipMessage[] = [];
    const answer = (message: SipMessage, status: string, to = { address: host, port: sip }): void =>
      socket.send(wire(response({ message, to: { host, port } }, status, 'ben')), to.port, to.address);
    socket.on('message', (data, from) => {
      const message = parseSip(data);
      if (message === undefined || message.status !== undefined || message.method === 'ACK') return;
      requests.push(message);
      answer(message, message.method === 'INVITE' ? '180 Ringing' : '200 OK', from);
    });
    const line = `sara node --service udp:${host}:${port} --registrar ${asap} --dispatcher ${host}:${http(1).port} --json ${options}`;
    const node = new CliProcess(line.trim().split(' '));
    await node.event('registered');
    /** Sends a request within a dialog that the phone has begun. */
    const ask = (given: Omit<Request, 'from'>): void =>
      socket.send(
        wire(request({ from: { host, port }, fromTag: 'ben', toTag: 'anna', ...given })),
        sip,
        host,
      );
    return { port, requests, answer, ask, node };
  };
  const server = await addServer();
  const dispatcher = (id: 1 | 2, options = '', program?: string): CliProcess => {
    const pair = `--id ${id} --listen ${host}:${ports[id - 1] ?? 0} --partner ${host}:${ports[2 - id] ?? 0}`;
    const line = `sara dispatcher --address ${host}:${sip} --registrar ${asap} --admission calls --http ${host}:${http(id).port} ${pair} --json ${options}`;
    return new CliProcess(line.trim().split(' '), program === undefined ? {} : { program });
  };
  const status = (id: 1 | 2) => readStatus(http(id));
  const first = async (options?: string, program?: string): Promise<CliProcess> => {
    const started = dispatcher(1, options, program);
    await expect
      .poll(() => status(1), patiently)
      .toMatchObject({ role: 'active', servers: [{ port: server.port }] });
    return started;
  };
  return { sip, server, addServer, dispatcher, status, first };
}

/** A phone on a new connection. */
async function dial(port: number): Promise<{
  socket: Socket;
  ask: (given: Partial<Request>, status: string) => Promise<void>;
  heard: () => string;
  /** Answers the last NOTIFY. */
  accept: () => void;
}> {
  const socket = connect(port, host);
  onTestFinished(() => void socket.destroy());
  await once(socket, 'connect');
  let heard = '';
  socket.on('data', (data) => (heard += String(data))).on('error', () => undefined);
  const from = { host, port: socket.localPort ?? 0, transport: 'tcp' } as const;
  const ask = async (given: Partial<Request>, status: string): Promise<void> => {
    heard = '';
    socket.write(wire(request({ method: 'REGISTER', from, ...given })));
    await expect.poll(() => heard, patiently).toContain(`SIP/2.0 ${status}`);
  };
  const accept = (): void => {
    const message = parseSip(Buffer.from(heard.slice(heard.lastIndexOf('NOTIFY sip'))));
    if (message !== undefined)
      socket.write(wire(response({ message, to: from }, '200 OK', 'anna').replace(/Contact.*\n/, '')));
  };
  return { socket, ask, heard: () => heard, accept };
}

test('a drain waits until its phone has registered elsewhere, and fails if the limit comes first', async () => {
  const pool = await startPool();
  await pool.first();
  const phone = await dial(pool.sip);
  await phone.ask({}, '200');
  const second = await pool.addServer('--drain-limit 1s');
  const { node } = pool.server;
  node.kill('SIGTERM');
  expect(await node.event('draining')).toEqual({ event: 'draining', calls: 0, registrations: 1 });
  await expect.poll(() => pool.status(1), patiently).toMatchObject({ servers: [{ port: second.port }] });
  await phone.ask({ number: 2 }, '200');
  expect((await node.end()).code).toBe(0);

  second.node.kill('SIGTERM');
  const { code, stderr } = await second.node.end();
  expect(stderr).toContain('registrations that remain after --drain-limit: 1');
  expect(code).toBe(1);
});

test('a handover lets a call on a connection ring, and closes when the successor listens; without one, it fails', async () => {
  const pool = await startPool();
  const { requests, answer } = pool.server;
  const first = await pool.first('--handover-limit 60s');
  const second = pool.dispatcher(2, '--handover-limit 200ms');
  await second.event('standby-ready');
  const phone = await dial(pool.sip);
  const reconnected = once(phone.socket, 'close').then(() => dial(pool.sip));
  await phone.ask({ method: 'INVITE' }, '180');
  first.kill('SIGTERM');
  await first.line('calls ring', 'stderr');
  for (const invite of requests.filter(({ method }) => method === 'INVITE')) answer(invite, '200 OK');
  const again = await reconnected;
  expect(phone.heard()).toContain('SIP/2.0 200');
  expect((await first.end()).code).toBe(0);
  expect(await pool.status(2)).toMatchObject({ role: 'active', servers: [{ talking: 1 }] });

  await again.ask({ method: 'INVITE', callId: 'second' }, '180');
  second.kill('SIGTERM');
  const { code, stderr } = await second.end();
  expect(stderr).toContain('sessions are lost');
  expect(code).toBe(1);
  await expect.poll(again.heard, patiently).toContain('SIP/2.0 480');
  await expect.poll(() => requests.map(({ method }) => method), patiently).toContain('CANCEL');
});

const subscribe = { method: 'SUBSCRIBE', callId: 'lamp', headers: 'Event: dialog\n' };

test('a drain has its subscribers subscribe again', async () => {
  const pool = await startPool();
  await pool.first();
  const phone = await dial(pool.sip);
  await phone.ask(subscribe, '200');
  const second = await pool.addServer();
  pool.server.node.kill('SIGTERM');
  await expect.poll(phone.heard, patiently).toContain('terminated;reason=deactivated');
  await phone.ask({ ...subscribe, callId: 'again' }, '200');
  expect(second.requests.map(({ callId }) => callId)).toContain('again');
});

test.each([
  ['1.0.0 to this tree', released.command, undefined],
  ['this tree to 1.0.0', undefined, released.command],
])('a subscription, a refusal and an owed BYE go from %s', async (_way, from, to) => {
  const pool = await startPool();
  const { requests, answer, ask } = pool.server;
  const settle = (id: string, status: string): void => {
    for (const invite of requests.filter(({ callId }) => callId === id)) answer(invite, status);
  };
  const active = await pool.first('--handover-limit 60s', from);
  const standby = pool.dispatcher(2, '', to);
  await standby.event('standby-ready');
  const behindNat = { from: { host: '192.168.7.31', port: 5060, transport: 'tcp' } } as const;
  const notice = { method: 'NOTIFY', callId: 'lamp', headers: 'Event: dialog\nSubscription-State: active\n' };
  const phone = await dial(pool.sip);
  await phone.ask({ ...behindNat, ...subscribe }, '200');
  ask(notice);
  await expect.poll(phone.heard, patiently).toContain('NOTIFY sip');
  phone.accept();
  for (const callId of ['busy', 'talk']) await phone.ask({ ...behindNat, method: 'INVITE', callId }, '180');
  settle('talk', '200 OK');
  await expect.poll(phone.heard, patiently).toContain('SIP/2.0 200');
  await once(phone.socket.resetAndDestroy(), 'close');
  settle('busy', '486 Busy Here');
  ask({ method: 'BYE', callId: 'talk' });
  const idle = { subscriptions: 1, servers: [{ ringing: 0, talking: 0 }] };
  await expect.poll(() => pool.status(2), patiently).toMatchObject(idle);
  active.kill('SIGTERM');
  expect((await active.end()).code).toBe(0);

  const again = await dial(pool.sip);
  await again.ask(behindNat, '200');
  settle('busy', '486 Busy Here');
  ask({ ...notice, number: 2 });
  await expect.poll(again.heard, patiently).toMatch(/BYE sip[^]*CSeq: 2 NOTIFY/);
  expect(again.heard()).toContain('SIP/2.0 486');
  const second = await pool.addServer();
  pool.server.node.kill('SIGTERM');
  await expect.poll(() => pool.status(2), patiently).toMatchObject({ servers: [{ port: second.port }] });
  await again.ask({ ...behindNat, number: 2 }, '200');
  await expect.poll(again.heard, patiently).toMatch(/Event: dialog\r\n.*reason=deactivated/);
});

test("a browser's call goes to 1.0.0 and back, and can be hung up", async () => {
  const pool = await startPool();
  const [port] = await freePorts(1);
  const options = `--handover-limit 60s --sip-ws-port ${port} --media-bypass --takeover-after 1`;
  const first = await pool.first(options);
  const { requests, answer } = pool.server;
  const say = async (given: Omit<Request, 'from'>): Promise<void> => {
    const socket = new WebSocket(`ws://${host}:${port}`, 'sip');
    await once(socket, 'open');
    const from = { host: 'k3x9.invalid', port: 5060, transport: 'ws' } as const;
    socket.send(request({ from, ...given }).replaceAll('\n', '\r\n'));
    await expect.poll(() => requests.map(({ method }) => method), patiently).toContain(given.method);
  };
  await say({ method: 'INVITE', body: audio({ host, port: 9 }) });
  for (const invite of requests) answer(invite, '200 OK');
  const handOver = async (active: CliProcess, standby: CliProcess): Promise<CliProcess> => {
    await standby.event('standby-ready');
    active.kill('SIGTERM');
    expect((await active.end()).code).toBe(0);
    return standby;
  };
  const old = await handOver(first, pool.dispatcher(2, '--handover-limit 60s', released.command));
  expect(first.stderr).toContain('shorter time for a takeover');
  await handOver(old, pool.dispatcher(1, options));
  await say({ method: 'BYE', toTag: 'ben', number: 2 });
});

test('registrations go from 1.0.0 to this tree and back', async () => {
  const pool = await startPool();
  const limit = '--handover-limit 60s';
  let active = await pool.first(limit, released.command);
  await (await dial(pool.sip)).ask({}, '200');
  for (const [id, program] of [[2], [1, released.command], [2]] as const) {
    const next = pool.dispatcher(id, limit, program);
    await next.event('standby-ready');
    active.kill('SIGTERM');
    expect((await active.end()).code).toBe(0);
    await expect.poll(() => pool.status(id), patiently).toMatchObject({ role: 'active', registrations: 1 });
    active = next;
  }
});
