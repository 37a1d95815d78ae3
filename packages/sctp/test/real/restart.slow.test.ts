import { once } from 'node:events';
import { freePorts } from '@rserpool/testkit';
import { expect, it, onTestFinished } from 'vitest';
import { openUdpLink } from '../../src/link/open-udp-link.ts';
import { SctpSocket } from '../../src/socket/sctp-socket.ts';
import type { SocketAssociation } from '../../src/socket/socket-association.ts';
import { startPeer } from '../support/start-peer.ts';

const parameters = {
  rtoInitialMs: 100,
  rtoMinMs: 50,
  rtoMaxMs: 300,
  heartbeatIntervalMs: 100,
  associationMaxRetransmissions: 4,
};

/** It does not hear that a process has died, as behind a firewall that drops ICMP: else a death is noticed before a new process is there. */
async function bind(): Promise<SctpSocket> {
  const { link, port } = openUdpLink({ addresses: ['127.0.0.1'], udpPort: 'same' });
  Object.defineProperty(link, 'watch', { value: undefined });
  const socket = await SctpSocket.bind({ link, port, parameters });
  onTestFinished(() => {
    socket.abort();
    link.close();
  });
  return socket;
}

async function nextText(association: SocketAssociation): Promise<string> {
  for await (const message of association) return message.text();
  throw new Error('the association ended');
}

async function accepted(socket: SctpSocket): Promise<SocketAssociation> {
  for await (const association of socket) return association;
  throw new Error('the socket was closed');
}

it('a server that is killed is lost, with everything handed back; a new one at its port is another peer', async () => {
  const socket = await bind();
  const first = startPeer('serve', 0);
  const port = Number(await first.stdout.take());
  const association = await socket.connect({ host: '127.0.0.1', port });
  await association.send('one');
  expect(await nextText(association)).toBe('one');
  const ended = once(association, 'end');
  await first.stop('SIGKILL');
  await association.send('two');
  await association.send('three');
  await ended;
  expect(association.end?.reason).toBe('lost');
  expect(association.end?.undelivered.map(({ data }) => new TextDecoder().decode(data))).toEqual([
    'two',
    'three',
  ]);
  await expect(nextText(association)).rejects.toMatchObject({ code: 'aborted' });

  const second = startPeer('serve', port);
  expect(Number(await second.stdout.take())).toBe(port);
  const again = await socket.connect({ host: '127.0.0.1', port });
  await again.send('four');
  expect(await nextText(again)).toBe('four');
}, 60_000);

it('a server that is back before its death was noticed knows nothing of the association, and says so', async () => {
  const socket = await bind();
  const first = startPeer('serve', 0);
  const port = Number(await first.stdout.take());
  const patient = { ...parameters, associationMaxRetransmissions: 1_000, pathMaxRetransmissions: 1_000 };
  const association = await socket.connect({ host: '127.0.0.1', port }, { parameters: patient });
  const ended = once(association, 'end');
  await first.stop('SIGKILL');
  await association.send('for nobody');
  startPeer('serve', port);
  await ended;
  expect(association.end?.reason).toBe('aborted');
  expect(association.end?.undelivered.length).toBe(1);
}, 60_000);

it('a client that is killed and comes back from the same port has restarted: its old association ends, the new one works', async () => {
  const socket = await bind();
  const [clientPort = 0] = await freePorts(1);
  const first = startPeer('call', clientPort, socket.port);
  const old = await accepted(socket);
  expect([old.remotePort, await nextText(old)]).toEqual([clientPort, 'hello']);
  old.setParameters({ associationMaxRetransmissions: 1_000, pathMaxRetransmissions: 1_000 }); // it must not be lost before
  await first.stop('SIGKILL');
  await old.send('for nobody');

  const second = startPeer('call', clientPort, socket.port);
  const renewed = await accepted(socket);
  if (old.end === undefined) await once(old, 'end');
  expect(old.end?.reason).toBe('restarted');
  expect(old.end?.undelivered.length).toBe(1);
  expect([renewed.remotePort, await nextText(renewed)]).toEqual([clientPort, 'hello']);
  await renewed.send('still there?');
  expect(await second.stdout.take()).toBe('still there?');
  expect([...socket.associations]).toEqual([renewed]);
}, 60_000);
