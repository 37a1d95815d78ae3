import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test } from 'vitest';
import { SipConnections } from '../src/forwarding/relay/sip-connections.ts';
import type { SipAddress } from '../src/sessions/address.ts';

const host = '127.0.0.1';
const options = 'OPTIONS sip:a SIP/2.0\r\n\r\n';

/** Connections that listen, and a client that has sent them a request. */
async function start(isInUse = (): boolean => false) {
  const ends: unknown[] = [];
  let onPeer: (peer: SipAddress) => void = () => undefined;
  const heard = new Promise<SipAddress>((resolve) => (onPeer = resolve));
  const connections = new SipConnections(host, (_data, from) => onPeer(from), {
    onEnd: (...end) => ends.push(end),
    isInUse,
  });
  const server = createServer((socket) => connections.accept(socket));
  await once(server.listen(0, host), 'listening');
  const client = connect((server.address() as AddressInfo).port, host);
  onTestFinished(() => {
    client.destroy();
    connections.close();
    server.close();
  });
  client.write(options);
  return { connections, client, ends, peer: await heard };
}

const nextText = async (socket: Socket): Promise<string> => String((await once(socket, 'data'))[0]);

test('a keep-alive is answered, and a connection that has ended is told of once, and not opened again', async () => {
  const { connections, client, ends, peer } = await start();
  client.write('\r\n\r\n');
  expect(await nextText(client)).toBe('\r\n');
  expect(connections.flowTo(peer)).toEqual(peer);
  await once(client.end(), 'close');
  expect([ends, connections.flowTo(peer)]).toEqual([[[peer.connection, true]], undefined]);
});

test('a client that has closed its sending half gets its response, and then the end', async () => {
  let isInUse = true;
  const { connections, client, ends, peer } = await start(() => isInUse);
  client.end();
  await until(() => expect(ends).toHaveLength(1));
  connections.sendSip(Buffer.from('response'), peer);
  expect(await nextText(client)).toBe('response');
  isInUse = false;
  await once(client, 'close');
});

test('a connection that is refused has delivered nothing', async () => {
  const { connections, ends, peer } = await start();
  // Nobody listens at the port of a client.
  const flow = connections.flowTo({ ...peer, connection: 'ended', listeningPort: peer.port });
  await until(() => expect(ends).toEqual([[flow?.connection, false]]));
});
