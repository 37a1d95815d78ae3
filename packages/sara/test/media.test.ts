import { expect, test } from 'vitest';
import type { Address } from '../src/sessions/address.ts';
import { headerOf } from '../src/sessions/text-message.ts';
import { own, phone, request, response, servers, TestDispatcher } from './signalling.ts';
import type { Sent } from './signalling.ts';

const server = servers[0] ?? own;

/** Lines of a session description after its first three. */
type Lines = readonly string[];

const described = (lines: Lines): string => ['v=0', 'o=- 1 1 IN IP4 0.0.0.0', 's=-', ...lines, ''].join('\n');
const linesOf = ({ message }: Sent): Lines => message.body.split('\r\n').slice(3, -1);

/** A client calls, and the first server answers. @returns what the server and the client get */
function call(test: TestDispatcher, offer: Lines, answer: Lines): readonly [offered: Lines, answered: Lines] {
  const [invite] = test.take(request({ method: 'INVITE', from: phone, body: described(offer) }), phone);
  if (invite === undefined) throw new Error('the call was not forwarded');
  const [ok] = test.take(response(invite, '200 OK', 'ben', described(answer)), server);
  if (ok === undefined) throw new Error('the answer was not forwarded');
  return [linesOf(invite), linesOf(ok)];
}

const clientAt = 'c=IN IP4 10.0.1.7';
const serverAt = 'c=IN IP4 10.0.0.1';
const ownAt = 'c=IN IP4 10.0.0.100';

test.each<[what: string, offer: Lines, offered: Lines, answer: Lines, answered: Lines]>([
  [
    'audio and video, of which the server refuses the video',
    [clientAt, 't=0 0', 'm=audio 40000 RTP/AVP 0', 'm=video 40002 RTP/AVP 96', 'a=rtpmap:96 H264/90000'],
    [ownAt, 't=0 0', 'm=audio 20006 RTP/AVP 0', 'm=video 20010 RTP/AVP 96', 'a=rtpmap:96 H264/90000'],
    [serverAt, 't=0 0', 'm=audio 50000 RTP/AVP 0', 'm=video 0 RTP/AVP 96'],
    [ownAt, 't=0 0', 'm=audio 20004 RTP/AVP 0', 'm=video 0 RTP/AVP 96'],
  ],
  [
    'addresses for each stream, and RTCP on a port of its own (RFC 3605)',
    ['t=0 0', 'm=audio 40000 RTP/AVP 0', clientAt, 'a=rtcp:40100'],
    ['t=0 0', 'm=audio 20006 RTP/AVP 0', ownAt, 'a=rtcp:20007 IN IP4 10.0.0.100'],
    ['t=0 0', 'm=audio 50000 RTP/AVP 0', serverAt, 'a=rtcp:50100 IN IP4 10.0.0.1'],
    ['t=0 0', 'm=audio 20004 RTP/AVP 0', ownAt, 'a=rtcp:20005 IN IP4 10.0.0.100'],
  ],
  [
    'RTP and RTCP on one port (RFC 5761)',
    [clientAt, 't=0 0', 'm=audio 40000 RTP/AVP 0', 'a=rtcp:40000', 'a=rtcp-mux'],
    [ownAt, 't=0 0', 'm=audio 20006 RTP/AVP 0', 'a=rtcp:20006 IN IP4 10.0.0.100', 'a=rtcp-mux'],
    [serverAt, 't=0 0', 'm=audio 50000 RTP/AVP 0', 'a=rtcp-mux'],
    [ownAt, 't=0 0', 'm=audio 20004 RTP/AVP 0', 'a=rtcp-mux'],
  ],
  [
    'fax, and slides over TCP, which go directly',
    [
      clientAt,
      't=0 0',
      'm=image 40000 udptl t38',
      'm=application 40002 TCP/BFCP *',
      'i=slides',
      'a=setup:active',
    ],
    [
      ownAt,
      't=0 0',
      'm=image 20006 udptl t38',
      'm=application 40002 TCP/BFCP *',
      'i=slides',
      clientAt,
      'a=setup:active',
    ],
    [serverAt, 't=0 0', 'm=image 50000 udptl t38', 'm=application 50002 TCP/BFCP *'],
    [ownAt, 't=0 0', 'm=image 20004 udptl t38', 'm=application 50002 TCP/BFCP *', serverAt],
  ],
  [
    'candidates of ICE, which would lead around the dispatcher',
    [
      clientAt,
      't=0 0',
      'a=ice-lite',
      'm=audio 40000 RTP/AVP 0',
      'a=candidate:1 1 UDP 1 10.0.1.7 40000 typ host',
      'a=sendrecv',
    ],
    [ownAt, 't=0 0', 'm=audio 20006 RTP/AVP 0', 'a=sendrecv'],
    [serverAt, 't=0 0', 'm=audio 50000 RTP/AVP 0', 'a=ice-ufrag:x'],
    [ownAt, 't=0 0', 'm=audio 20004 RTP/AVP 0'],
  ],
  [
    'a name instead of an address, and a client on hold',
    ['c=IN IP4 phone.example', 't=0 0', 'm=audio 40000 RTP/AVP 0', 'a=sendonly'],
    [ownAt, 't=0 0', 'm=audio 20006 RTP/AVP 0', 'a=sendonly'],
    ['c=IN IP6 2001:db8::1', 't=0 0', 'm=audio 50000 RTP/AVP 0', 'a=recvonly'],
    [ownAt, 't=0 0', 'm=audio 20004 RTP/AVP 0', 'a=recvonly'],
  ],
])('%s', (_what, offer, offered, answer, answered) => {
  expect(call(new TestDispatcher(), offer, answer)).toEqual([offered, answered]);
});

const audioAt = (connection: string, port: number): Lines => [
  connection,
  't=0 0',
  `m=audio ${port} RTP/AVP 0`,
];
const clientMedia = (port = 40_000): Address => ({ host: phone.host, port });
const serverMedia = { host: server.host, port: 50_000 };

test('a client changes its port, and is heard at the old one if the server refuses', () => {
  const test = new TestDispatcher();
  call(test, audioAt(clientAt, 40_000), audioAt(serverAt, 50_000));
  const change = (number: number, port: number, status: string): void => {
    const body = described(audioAt(clientAt, port));
    const [invite] = test.take(request({ method: 'INVITE', from: phone, toTag: 'ben', number, body }), phone);
    if (invite !== undefined) test.take(response(invite, status, 'ben'), server);
  };
  change(2, 41_000, '200 OK');
  expect(test.dispatcher.calls.route(20_006, serverMedia)?.to).toEqual(clientMedia(41_000));
  change(3, 42_000, '488 Not Acceptable Here');
  test.dispatcher.calls.route(20_004, clientMedia(41_000)); // it talks from there all the time
  expect(test.dispatcher.calls.route(20_006, serverMedia)?.to).toEqual(clientMedia(41_000));
});

test('the server is heard before it answers, and may offer the streams itself', () => {
  const test = new TestDispatcher();
  const [invite] = test.take(request({ method: 'INVITE', from: phone }), phone);
  if (invite === undefined) throw new Error('the call was not forwarded');
  const body = described(audioAt(serverAt, 50_000));
  const [progress] = test.take(response(invite, '183 Session Progress', 'ben', body), server);
  expect(progress?.message.body).toContain('m=audio 20004 ');
  const accepted = described(audioAt(clientAt, 40_000));
  const [prack] = test.take(
    request({ method: 'PRACK', from: phone, toTag: 'ben', number: 2, body: accepted }),
    phone,
  );
  expect(prack?.message.body).toContain('m=audio 20006 ');
  expect(test.dispatcher.calls.route(20_006, serverMedia)?.to).toEqual(clientMedia());
  const [cancel] = test.take(request({ method: 'CANCEL', from: phone }), phone);
  expect(cancel?.to).toEqual(server);
  test.take(response(invite, '487 Request Terminated', 'ben'), server);
  expect(test.openPorts.size).toBe(0);
});

test('a session description between other parts of a body', () => {
  const test = new TestDispatcher();
  const sdp = described(audioAt(clientAt, 40_000));
  const body = `--x\nContent-Type: application/sdp\n\n${sdp}--x\nContent-Type: text/plain\n\nm=audio\n--x--\n`;
  const invite = request({ method: 'INVITE', from: phone, body }).replace(
    'application/sdp',
    'multipart/mixed;boundary=x',
  );
  const parts = test.take(invite, phone)[0]?.message.body.split('--x');
  expect(parts?.[1]).toContain('m=audio 20006 RTP/AVP 0');
  expect(parts?.[2]).toBe('\r\nContent-Type: text/plain\r\n\r\nm=audio\r\n');
});

test('IPv6', () => {
  const test = new TestDispatcher({ address: { host: '2001:db8::100', port: 5060 } });
  const client = { host: '2001:db8::7', port: 5062 };
  const sixth = { elementId: 6, host: '2001:db8::1', port: 5060 };
  test.servers = [sixth];
  const body = described(audioAt('c=IN IP6 2001:db8::7', 40_000));
  const text = request({ method: 'INVITE', from: client, body }).replace(
    'UDP 2001:db8::7:',
    'UDP [2001:db8::7]:',
  );
  const [invite] = test.take(text, client);
  if (invite === undefined) throw new Error('the call was not forwarded');
  expect(invite.to).toEqual(sixth);
  expect(invite.message.body).toContain('c=IN IP6 2001:db8::100');
  expect(headerOf(invite.message, 'Via')).toContain('SIP/2.0/UDP [2001:db8::100]:5060;');
  expect(headerOf(invite.message, 'Record-Route')).toBe('<sip:[2001:db8::100]:5060;lr>');
  expect(test.take(response(invite, '200 OK', 'ben'), sixth)[0]?.to).toEqual(client);
  const headers = 'Route: <sip:[2001:db8::100]:5060;lr>\n';
  const [ack] = test.take(
    request({ method: 'ACK', from: client, toTag: 'ben', headers }).replace(
      'UDP 2001:db8::7:',
      'UDP [2001:db8::7]:',
    ),
    client,
  );
  expect([ack?.to, headerOf(ack?.message ?? { headers: [] }, 'Route')]).toEqual([sixth, '']);
});

test('the profile and the keys of SRTP pass unchanged', () => {
  const secured = (host: string, port: number, key: string): Lines => [
    `c=IN IP4 ${host}`,
    `m=audio ${port} RTP/SAVP 0`,
    `a=crypto:1 AES_CM_128_HMAC_SHA1_80 inline:${key.repeat(40)}`,
  ];
  expect(
    call(new TestDispatcher(), secured(phone.host, 40_000, 'A'), secured(server.host, 50_000, 'B')),
  ).toEqual([secured(own.host, 20_006, 'A'), secured(own.host, 20_004, 'B')]);
});
