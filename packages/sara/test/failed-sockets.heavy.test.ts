// Each of SARA's sockets fails to open, and must work again once it can be opened.
import { Socket as UdpSocket } from 'node:dgram';
import { once } from 'node:events';
import { Server, Socket, connect } from 'node:net';
import { freePorts } from '@rserpool/testkit';
import { until } from '@rserpool/testkit/until';
import { NodeHost, PoolElement, Registrar, silent } from 'rserpool';
import type { Log } from 'rserpool';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { findLocalServer, sipServerCheck } from '../src/availability/local-server.ts';
import { openLine, questions } from '../src/availability/probe-lines.ts';
import { ServerProbe } from '../src/availability/server-probes.ts';
import { AnsweringServer } from '../src/demo/answering-server.ts';
import { Phone } from '../src/demo/phone.ts';
import { MediaPorts } from '../src/forwarding/relay/media-ports.ts';
import { openSocket } from '../src/forwarding/relay/open-socket.ts';
import { SipConnections } from '../src/forwarding/relay/sip-connections.ts';
import { TcpListener } from '../src/forwarding/relay/tcp-listener.ts';
import { SaraDispatcher } from '../src/index.ts';
import type { SaraDispatcherOptions } from '../src/index.ts';
import { request } from './signalling.ts';

const host = '127.0.0.1';

afterEach(() => void vi.restoreAllMocks());

const errorOf = (code: string, syscall: string): Error =>
  Object.assign(new Error(`${syscall} ${code}`), { code, syscall });

/** New sockets fail as Node reports it, until the result is called. @param port only UDP sockets at this one */
function failSockets(code: string, port?: number): () => void {
  const { bind } = UdpSocket.prototype as { bind: (this: UdpSocket, at: unknown) => UdpSocket };
  const spies: { mockRestore(): void }[] = [
    vi.spyOn(UdpSocket.prototype, 'bind').mockImplementation(function (this: UdpSocket, at: unknown) {
      if (port !== undefined && (at as { port: number }).port !== port) return bind.call(this, at);
      this.emit('error', errorOf(code, 'bind'));
      return this;
    }),
  ];
  if (port === undefined)
    spies.push(
      vi.spyOn(Socket.prototype, 'connect').mockImplementation(function (this: Socket) {
        process.nextTick(() => this.destroy(errorOf(code, 'connect')));
        return Object.assign(this, { connecting: true });
      }),
      vi.spyOn(Server.prototype, 'listen').mockImplementation(function (this: Server) {
        process.nextTick(() => this.emit('error', errorOf(code, 'listen')));
        return this;
      }),
    );
  return () => spies.forEach((spy) => spy.mockRestore());
}

async function startServer(): Promise<AnsweringServer> {
  const [port = 0] = await freePorts(1);
  const server = await AnsweringServer.start({ host, port }, 'ben', () => undefined);
  onTestFinished(() => server.close());
  return server;
}

function recordedLog(): { log: Log; events: string[] } {
  const events: string[] = [];
  return { events, log: (_level, event) => void events.push(event) };
}

describe.each([{}, { transport: 'tcp' }] as const)('a server with %j', (transport) => {
  test.each(['EMFILE', 'EADDRNOTAVAIL'])('is probed again after %s', async (code) => {
    const { address } = await startServer();
    const repair = failSockets(code);
    const [onAnswer, onClosed, onFailure] = [vi.fn(), vi.fn(), vi.fn()];
    const line = openLine({ ...address, ...transport }, questions.sip, { onAnswer, onClosed, onFailure });
    onTestFinished(() => line.close());
    await until(() => (line.ask(), onFailure.mock.calls.length >= 3));
    repair();
    await until(() => (line.ask(), onAnswer.mock.calls.length > 0));
    expect(onClosed).not.toHaveBeenCalled();
  });

  test('stays in its pool while `sara node` has no descriptors', async () => {
    const { address } = await startServer();
    const { log, events } = recordedLog();
    const checkUntil = sipServerCheck({ ...address, ...transport }, log);
    const check = (): Promise<boolean> => checkUntil(new AbortController().signal);
    await until(check);
    const repair = failSockets('EMFILE');
    expect([await check(), await check()]).toEqual([true, true]);
    repair();
    await until(check);
    expect(events).toEqual(['cannot check the server', 'can check the server again']);
  });

  test('is found once `sara node` has descriptors', async () => {
    const { port } = (await startServer()).address;
    const { log, events } = recordedLog();
    const repair = failSockets('EMFILE');
    const found = findLocalServer({ port, ...transport }, log, new AbortController().signal);
    await until(() => events.includes('cannot look for the server'));
    repair();
    expect([host, undefined]).toContain(await found); // undefined on a machine with no other address
  });
});

test('a server is not dead because its dispatcher has no descriptors', async () => {
  const { address } = await startServer();
  const { log, events } = recordedLog();
  const options = { question: undefined, log, onAnswer: () => undefined, deadAfterMs: 1_000 };
  const probe = new ServerProbe({ ...address, transport: 'tcp', elementId: 1 }, options);
  onTestFinished(() => probe.close());
  await until(() => probe.state.isReached);
  failSockets('EMFILE');
  for (let round = 0; round < 50; round++) {
    probe.ask(host);
    await new Promise(setImmediate);
  }
  expect(probe.health).toBe('up');
  expect(events).toEqual([`cannot probe the server ${host}:${address.port}`]);
});

test('a stream gets no ports while one of its four cannot be opened, and the others are closed', async () => {
  const range = { first: 62_000, last: 62_003, inUse: [], reuseAddress: false, startsAnywhere: false };
  const ports = new MediaPorts({ address: { host, port: 5060 }, innerHost: host, ...range }, () => undefined);
  onTestFinished(() => ports.closeAll());
  const repair = failSockets('EMFILE', 62_002);
  expect(ports.take()).toBeUndefined();
  repair();
  await until(() => ports.take() === 62_000);
});

test('a listener and a connection for SIP are opened again', async () => {
  const [port = 0] = await freePorts(1);
  const repair = failSockets('EMFILE');
  const [onSip, onError, onEnd] = [vi.fn(), vi.fn(), vi.fn()];
  const connections = new SipConnections(host, onSip, { onError, onEnd });
  const listener = new TcpListener(new NodeHost(silent), { host, port }, connections.accept);
  onTestFinished(() => [listener, connections].forEach((each) => each.close()));
  await listener.listen();
  const send = (): void =>
    connections.sendSip(Buffer.from('OPTIONS sip:a SIP/2.0\r\n\r\n'), { host, port, transport: 'tcp' });
  send();
  await until(() => onEnd.mock.calls.length > 0);
  expect(onError.mock.calls).toMatchObject([[{ port }, { code: 'EMFILE' }]]);
  repair();
  await until(() => (send(), onSip.mock.calls.length > 0));
});

test('the test server rejects a call for which it has no socket', async () => {
  const { address } = await startServer();
  const phone = openSocket({ host, port: 0 }, false);
  onTestFinished(() => void phone.close());
  const invite = request({ method: 'INVITE', from: { host, port: phone.address().port } });
  const statusOfCall = async (): Promise<string> => {
    phone.send(invite.replaceAll('\n', '\r\n'), address.port, host);
    return String((await once(phone, 'message'))[0]).slice(8, 11);
  };
  const repair = failSockets('EMFILE');
  expect(await statusOfCall()).toBe('503');
  repair();
  expect(await statusOfCall()).toBe('200');
});

describe('a dispatcher', () => {
  async function startPool(...services: readonly string[]): Promise<SaraDispatcherOptions> {
    const registrar = await Registrar.start({ asap: `${host}:0`, enrp: `${host}:0`, log: silent });
    onTestFinished(() => registrar.stop());
    const user = { registrars: [registrar.asapAddress], log: silent };
    for (const service of services) {
      const element = await PoolElement.register({ ...user, pool: 'Sip', service });
      onTestFinished(() => element.deregister());
    }
    const [port = 0] = await freePorts(1);
    return { address: { host, port }, pool: 'Sip', user, admission: 'calls', suspectAfterMs: 20_000 };
  }

  async function start(options: SaraDispatcherOptions): Promise<SaraDispatcher> {
    const dispatcher = new SaraDispatcher(options);
    onTestFinished(() => dispatcher.stop());
    await dispatcher.start();
    return dispatcher;
  }

  test('that cannot open its port at a takeover says why, and serves once it can', async () => {
    const options = await startPool(`udp:${host}:${(await startServer()).address.port}`);
    const [one, two] = (await freePorts(2)).map((port) => `tcp://${host}:${port}`) as [string, string];
    const partner = { network: { log: silent }, takeoverMs: 1_000 };
    const pair = await Promise.all([
      start({ ...options, partner: { ...partner, id: 1, listen: one, address: two } }),
      start({ ...options, partner: { ...partner, id: 2, listen: two, address: one } }),
    ]);
    await until(() => pair.every(({ status }) => status.isStandbyReady && status.servers.length > 0));
    const [active, standby] = pair[0].status.role === 'active' ? pair : [pair[1], pair[0]];
    const repair = failSockets('EMFILE', options.address.port);
    // It may first stand by for another reason, and then take over again: the partner's last heartbeat can arrive after one of its connections
    // has ended, and has a higher epoch so soon after its start.
    const yielded = new Promise((resolve) =>
      standby.on('standby', (reason) => {
        if (reason === 'bind EMFILE') resolve(standby.status);
      }),
    );
    await active.stop();
    expect(await yielded).toMatchObject({ role: 'starting', obstacle: 'bind EMFILE' });
    repair();
    await until(() => standby.status.role === 'active');
    const phone = new Phone(host, options.address);
    onTestFinished(() => phone.close());
    await phone.dial();
  });

  test('for RTSP answers 503 if it cannot connect to a server, and connects for the next client', async () => {
    const server = new Server((socket) => {
      socket
        .on('error', () => undefined)
        .on('data', () => socket.write('RTSP/1.0 200 OK\r\nCSeq: 1\r\n\r\n'));
    });
    const [port = 0] = await freePorts(1);
    await once(server.listen(port, host), 'listening');
    onTestFinished(() => void server.close());
    const options = await startPool(`tcp:${host}:${port}`);
    const dispatcher = await start({ ...options, protocol: 'rtsp' });
    await until(() => dispatcher.status.servers.length > 0);
    const viewer = connect(options.address);
    onTestFinished(() => void viewer.destroy());
    await once(viewer, 'connect');
    const status = async (): Promise<string> => {
      viewer.write('OPTIONS * RTSP/1.0\r\nCSeq: 1\r\n\r\n');
      return String((await once(viewer, 'data'))[0]).slice(9, 12);
    };
    const repair = failSockets('EMFILE');
    expect(await status()).toBe('503');
    repair();
    const next = connect(options.address).end('OPTIONS * RTSP/1.0\r\nCSeq: 1\r\n\r\n');
    onTestFinished(() => void next.destroy());
    expect(String((await once(next, 'data'))[0])).toContain('200 OK');
  });
});

test('an answering server at port 0 skips a port that is free for UDP, but taken for TCP', async () => {
  const [taken = 0] = await freePorts(1);
  const stranger = new Server().listen(taken, host);
  await once(stranger, 'listening');
  onTestFinished(() => void stranger.close());
  const { bind } = UdpSocket.prototype as { bind: (this: UdpSocket, at: unknown) => UdpSocket };
  vi.spyOn(UdpSocket.prototype, 'bind').mockImplementationOnce(function (this: UdpSocket, at: unknown) {
    return bind.call(this, { ...(at as object), port: taken });
  });
  const server = await AnsweringServer.start({ host, port: 0 }, 'ben', () => undefined);
  onTestFinished(() => server.close());
  expect(server.address.port).not.toBe(taken);
  const client = connect(server.address);
  onTestFinished(() => void client.destroy());
  await once(client, 'connect');
});
