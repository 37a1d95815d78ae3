import { expect, test, vi } from 'vitest';
import type { Address } from '../src/sessions/address.ts';
import { headerOf } from '../src/sessions/text-message.ts';
import { audio, own, phone, request, response, servers, TestDispatcher } from './signalling.ts';
import type { Sent } from './signalling.ts';

const phoneMedia = { host: '10.0.1.7', port: 40_000 };
const serverMedia = { host: '10.0.0.1', port: 50_000 };
const serverOne = servers[0] ?? own;
const starts = (sent: readonly Sent[]): unknown[] => sent.map(({ to, message }) => [message.start, to]);

/** A call with audio, which the first server has accepted. */
function established(test: TestDispatcher): void {
  const [invite] = test.take(request({ method: 'INVITE', from: phone, body: audio(phoneMedia) }), phone);
  if (invite === undefined) throw new Error('the call was not forwarded');
  test.take(response(invite, '200 OK', 'ben', audio(serverMedia)), serverOne);
}

test('a call with its audio goes to one server, until somebody hangs up', () => {
  const test = new TestDispatcher();
  const [invite] = test.take(request({ method: 'INVITE', from: phone, body: audio(phoneMedia) }), phone);
  if (invite === undefined) throw new Error('the call was not forwarded');
  expect(invite.to).toEqual(serverOne);
  expect(invite.message.headers.slice(0, 3)).toEqual([
    ['Via', 'SIP/2.0/UDP 10.0.0.100:5060;branch=z9hG4bK-1.s'],
    ['Record-Route', '<sip:10.0.0.100:5060;lr>'],
    ['Via', 'SIP/2.0/UDP 10.0.1.7:5062;branch=z9hG4bK-1;received=10.0.1.7;rport=5062'],
  ]);
  expect(headerOf(invite.message, 'Max-Forwards')).toBe('69');
  expect(invite.message.body).toContain('c=IN IP4 10.0.0.100\r\n');
  expect(invite.message.body).toContain('m=audio 20006 RTP/AVP 0');

  const [ok] = test.take(response(invite, '200 OK', 'ben', audio(serverMedia)), serverOne);
  expect(ok?.to).toEqual(phone);
  expect(ok?.message.body).toContain('m=audio 20004 RTP/AVP 0');
  const route = `Route: <sip:10.0.0.100:5060;lr>\n`;
  const [ack] = test.take(request({ method: 'ACK', from: phone, toTag: 'ben', headers: route }), phone);
  expect(ack?.to).toEqual(serverOne);
  expect(headerOf(ack?.message ?? invite.message, 'Route')).toBe('');

  const { dispatcher } = test;
  expect(dispatcher.calls.route(20_004, phoneMedia)).toMatchObject({ port: 20_006, to: serverMedia });
  expect(dispatcher.calls.route(20_006, serverMedia)).toMatchObject({ port: 20_004, to: phoneMedia });
  expect(dispatcher.calls.route(20_005, phoneMedia)?.to).toEqual({ host: '10.0.0.1', port: 50_001 });
  // The phone sends from another port than it announced, and hears there too. A stranger gets nothing.
  const elsewhere = { host: '10.0.1.7', port: 41_234 };
  expect(dispatcher.calls.route(20_004, elsewhere)?.to).toEqual(serverMedia);
  expect(dispatcher.calls.route(20_006, serverMedia)?.to).toEqual(elsewhere);
  expect(dispatcher.calls.route(20_004, { host: '10.6.6.6', port: 1 })).toBeUndefined();

  const bye = request({ method: 'BYE', from: serverOne, fromTag: 'ben', toTag: 'anna', number: 7 });
  const [hangUp] = test.take(bye, serverOne);
  expect(hangUp?.to).toEqual(phone);
  if (hangUp !== undefined) test.take(response(hangUp, '200 OK', 'anna'), phone);
  expect(dispatcher.calls.route(20_004, elsewhere)).toBeUndefined();
  expect(test.openPorts.size).toBe(0);
  expect(test.take(bye, serverOne)[0]?.message.status).toBe(200); // the answer was lost, so it asks again
  test.clock.runFor(32_000);
  expect(dispatcher.calls.size).toBe(0);
  expect(test.take(bye, serverOne)[0]?.message.start).toBe('SIP/2.0 481 Call/Transaction Does Not Exist');
});

test('a call on hold stays on hold, and gets its audio back', () => {
  const test = new TestDispatcher();
  established(test);
  let number = 1;
  const again = (media: Address): Sent | undefined => {
    const [offer] = test.take(
      request({ method: 'INVITE', from: phone, toTag: 'ben', number: ++number, body: audio(media) }),
      phone,
    );
    if (offer !== undefined) test.take(response(offer, '200 OK', 'ben', audio(serverMedia)), serverOne);
    return offer;
  };
  expect(again({ host: '0.0.0.0', port: 40_000 })?.message.body).toContain('c=IN IP4 0.0.0.0');
  expect(test.dispatcher.calls.route(20_006, serverMedia)).toBeUndefined();
  expect(again(phoneMedia)?.message.body).toContain('c=IN IP4 10.0.0.100');
  expect(test.dispatcher.calls.route(20_006, serverMedia)?.to).toEqual(phoneMedia);
});

test('what belongs to a request goes the same way: sent again, cancelled, refused', () => {
  const test = new TestDispatcher();
  const invite = request({ method: 'INVITE', from: phone });
  const [first] = test.take(invite, phone);
  test.servers = servers.toReversed();
  test.clock.runFor(1_500);
  const [again] = test.take(invite, phone);
  const [cancel] = test.take(request({ method: 'CANCEL', from: phone }), phone);
  expect([again?.to, cancel?.to]).toEqual([first?.to, first?.to]);
  expect(headerOf(cancel?.message ?? { headers: [] }, 'Via')).toBe(
    headerOf(first?.message ?? { headers: [] }, 'Via'),
  );
  if (first === undefined) throw new Error('the call was not forwarded');
  test.take(response(first, '401 Unauthorized', 'ben'), serverOne);
  expect(test.replicated.get('call-1')?.state).toBe('refused');
  expect(test.take(invite, phone)[0]?.to).toEqual(first.to); // the refusal was lost
  // With the password it has to reach the server that asked for it.
  expect(test.take(request({ method: 'INVITE', from: phone, number: 2 }), phone)[0]?.to).toEqual(first.to);
  test.clock.runFor(40_000); // longer than a refused call is remembered
  expect(test.dispatcher.calls.get('call-1')?.state).toBe('open');
});

test('calls of a dead server end: callers are told until they answer, also those who hear it ring', () => {
  const test = new TestDispatcher();
  established(test);
  const [ringing] = test.take(request({ method: 'INVITE', from: phone, callId: 'call-2' }), phone);
  if (ringing !== undefined) test.take(response(ringing, '180 Ringing', 'ben'), serverOne);
  test.sent.length = 0;
  const onEnded = vi.fn();
  test.dispatcher.onServerLost(1, undefined, onEnded);
  expect(onEnded).toHaveBeenCalledWith(2);
  expect(starts(test.sent)).toEqual([
    ['BYE sip:anna@10.0.1.7:5062 SIP/2.0', phone],
    ['BYE sip:ben@10.0.0.1:5060 SIP/2.0', serverOne],
    ['SIP/2.0 503 Service Unavailable', phone],
    ['CANCEL sip:ben@example.org SIP/2.0', serverOne],
  ]);
  const [bye, toServer, , cancel] = test.sent;
  expect(headerOf(bye?.message ?? { headers: [] }, 'From')).toBe('<sip:ben@example.org>;tag=ben');
  test.clock.runFor(1_600);
  expect(test.sent).toHaveLength(12);
  if (cancel !== undefined) test.take(response(cancel, '200 OK', 'ben'), serverOne);
  if (bye !== undefined) test.take(response(bye, '200 OK', 'anna'), phone);
  if (toServer !== undefined) test.take(response(toServer, '200 OK', 'ben'), serverOne);
  expect(test.sent).toEqual([]);
  test.take(request({ method: 'ACK', from: phone, callId: 'call-2', toTag: 'sara' }), phone);
  test.clock.runFor(60_000);
  expect(test.sent).toEqual([]);
});

test('another dispatcher continues with a copy of the calls', () => {
  const active = new TestDispatcher();
  established(active);
  const standby = new TestDispatcher();
  standby.isActive = false;
  for (const call of active.replicated.values()) standby.dispatcher.calls.put(call);
  standby.clock.runFor(2 * 3_600_000); // it hears nothing of them
  standby.isActive = true;
  standby.dispatcher.onActive();
  standby.clock.runFor(60_000);
  expect(standby.dispatcher.calls.route(20_004, phoneMedia)).toMatchObject({ port: 20_006, to: serverMedia });
  const [bye] = standby.take(request({ method: 'BYE', from: phone, toTag: 'ben', number: 2 }), phone);
  expect(bye?.to).toEqual(serverOne);
});

test('a dispatcher that stands by when it has found a server does not begin the call', () => {
  const test = new TestDispatcher();
  test.dispatcher.onSip(
    Buffer.from(request({ method: 'INVITE', from: phone }).replaceAll('\n', '\r\n')),
    phone,
  );
  test.isActive = false;
  test.clock.runFor(2);
  expect([test.sent, test.dispatcher.calls.size]).toEqual([[], 0]);
});

test('without ports for all of its streams, a call is refused, and nothing is left of it', () => {
  const test = new TestDispatcher();
  const media = audio(phoneMedia) + audio(phoneMedia).split('\n').slice(5).join('\n');
  test.freeBlocks = 1;
  const sent = test.take(request({ method: 'INVITE', from: phone, body: media }), phone);
  expect(starts(sent)).toEqual([['SIP/2.0 503 Service Unavailable', phone]]);
  expect([test.openPorts.size, test.dispatcher.calls.size]).toEqual([0, 0]);
});

test('new calls are refused when all servers are full, or none is there, and old ones go on', () => {
  const test = new TestDispatcher({ callsPerServer: 1 });
  const call = (callId: string): Sent | undefined =>
    test.take(request({ method: 'INVITE', from: phone, callId }), phone)[0];
  expect(call('one')?.to).toEqual(servers[0]);
  expect(call('two')?.to).toEqual(servers[1]);
  expect(call('three')?.message.start).toBe('SIP/2.0 503 Service Unavailable');
  expect(headerOf(call('four')?.message ?? { headers: [] }, 'Retry-After')).toBe('5');
  test.clock.runFor(1_500);
  expect(call('one')?.to).toEqual(servers[0]);
  test.servers = [];
  expect(call('five')?.message.status).toBe(503);
});

test.each([
  ['a request for a call that nobody knows', { method: 'BYE', from: phone, toTag: 'ben' }, 481],
  ['a request that has gone in circles', { method: 'INVITE', from: phone, headers: '' }, 483],
  ['the question whether we work', { method: 'OPTIONS', uri: 'sip:10.0.0.100', from: phone }, 200],
])('%s is answered', (_what, options, status) => {
  const text = request(options).replace('Max-Forwards: 70', `Max-Forwards: ${status === 483 ? 0 : 70}`);
  expect(new TestDispatcher().take(text, phone)[0]?.message.status).toBe(status);
});

test('a stranger who knows a Call-ID cannot take part in the call', () => {
  const test = new TestDispatcher();
  established(test);
  const stranger = { host: '10.6.6.6', port: 5060 };
  const bye = (toTag: string): string => request({ method: 'BYE', from: stranger, toTag, number: 9 });
  expect(starts(test.take(bye('guessed'), stranger))).toEqual([
    ['SIP/2.0 481 Call/Transaction Does Not Exist', stranger],
  ]);
  expect(test.replicated.get('call-1')?.client).toEqual(phone);
  // A phone that has moved to another network knows the dialog.
  expect(test.take(bye('ben'), stranger)[0]?.to).toEqual(serverOne);
});

test('a client with TCP calls a server with UDP, and connects again after its dispatcher has died', () => {
  const active = new TestDispatcher();
  const tcp = { host: '10.0.1.7', transport: 'tcp' } as const;
  const [invite] = active.take(request({ method: 'INVITE', from: { ...tcp, port: 5062 } }), {
    ...tcp,
    port: 33_000,
  });
  if (invite === undefined) throw new Error('the call was not forwarded');
  expect(invite.to).toEqual(serverOne);
  // Each side comes back to us by its own transport (RFC 5658).
  expect(invite.message.headers.slice(0, 3)).toEqual([
    ['Via', 'SIP/2.0/UDP 10.0.0.100:5060;branch=z9hG4bK-1.s'],
    ['Record-Route', '<sip:10.0.0.100:5060;lr>'],
    ['Record-Route', '<sip:10.0.0.100:5060;transport=tcp;lr>'],
  ]);
  const [ok] = active.take(response(invite, '200 OK', 'ben'), serverOne);
  expect(ok?.to).toEqual({ ...tcp, port: 33_000, listeningPort: 5062 });

  const standby = new TestDispatcher();
  for (const call of active.replicated.values()) standby.dispatcher.calls.put(call);
  const routes = 'Route: <sip:10.0.0.100:5060;transport=tcp;lr>, <sip:10.0.0.100:5060;lr>\n';
  const again = request({
    method: 'INFO',
    from: { ...tcp, port: 5062 },
    toTag: 'ben',
    number: 2,
    headers: routes,
  });
  const [info] = standby.take(again, { ...tcp, port: 34_000 });
  expect([info?.to, headerOf(info?.message ?? invite.message, 'Route')]).toEqual([serverOne, '']);
  const [bye] = standby.take(
    request({ method: 'BYE', from: serverOne, fromTag: 'ben', toTag: 'anna' }),
    serverOne,
  );
  expect(bye?.to).toMatchObject({ port: 34_000 });
  expect(headerOf(bye?.message ?? invite.message, 'Via')).toContain('SIP/2.0/TCP 10.0.0.100:5060;');
  // It is enough to register again.
  const register = request({ method: 'REGISTER', from: { ...tcp, port: 5062 }, callId: 'register' });
  for (const sent of standby.take(register, { ...tcp, port: 35_000 }))
    standby.take(response(sent, '200 OK', 'ben'), sent.to);
  expect(standby.dispatcher.calls.get('call-1')?.client.port).toBe(35_000);
  // A request whose answer would go elsewhere is dropped.
  expect(standby.take(register, { host: '10.0.1.7', port: 35_000 })).toEqual([]);
});
