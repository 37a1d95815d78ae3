import { lacks } from '@rserpool/testkit/needs';
import { expect, test } from 'vitest';
import { freePlace, missing, ours, receive, send, sendCommand, usrsctp, whole } from './support.ts';

test.skipIf(lacks(missing))('usrsctp and our stack exchange messages, and nobody is given up', async () => {
  const at = await freePlace();
  const peer = await usrsctp(at, ['--path-retransmissions', '200', '--association-retransmissions', '200']);
  const { socket } = await ours({ parameters: {} });
  const association = await socket.connect({ host: '127.0.0.1', ...at });
  await peer.next('up');

  const sending = { count: 100, sizeBytes: 5_000, streams: 3 };
  await peer.ask(`expect ${sending.count}`, 'expecting');
  peer.tell(sendCommand(sending));
  const [received] = await Promise.all([receive(association, sending.count), send(association, sending)]);
  expect(received).toMatchObject(whole(sending));
  expect(await peer.next('received')).toMatchObject(whole(sending));
});
