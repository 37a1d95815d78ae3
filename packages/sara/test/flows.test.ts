import { expect, test } from 'vitest';
import { partnerMessages } from '../src/recovery/partner-messages.ts';
import type { SipAddress } from '../src/sessions/address.ts';
import { bindingResponse } from '../src/sessions/sip/stun.ts';
import { topVia } from '../src/sessions/sip/via.ts';
import { headerOf } from '../src/sessions/text-message.ts';
import { ConnectedScene } from './connected-scene.ts';
import { ear, first, inside, linesOf, one, outside, Scene, two, voice } from './scene.ts';
import { audio, phone, request, servers } from './signalling.ts';
import type { Sent } from './signalling.ts';

const behindNat = { ...inside, transport: 'tcp' } as const;
const listening = { ...phone, transport: 'tcp' } as const;
const contact = 'sip:anna@192.168.7.31:5060';
const pathIn = ({ message }: Sent): string => message.headers.find(([name]) => name === 'Path')?.[1] ?? '';

/** @returns how a server addresses the phone */
function register(scene: Scene, source: SipAddress, from: SipAddress = behindNat, headers = '') {
  const sent = scene.ask('REGISTER', { from, callId: `r${source.connection ?? ''}`, headers }, source);
  scene.reply(sent, 200);
  return { from: one, uri: `sip:anna@${from.host}:${from.port}`, headers: `Route: ${pathIn(sent)}\n` };
}

test.each([
  ['its port', outside.port],
  ['the port that it listens at', 5060],
])('when the connection of a phone has ended, a neighbour who has %s gets nothing', (_what, port) => {
  const scene = new ConnectedScene();
  const flow = scene.connect(outside);
  const byPath = register(scene, flow);
  expect(scene.ask('MESSAGE', { ...byPath, callId: 'before' }).to).toEqual(flow);
  scene.disconnect(flow);
  scene.connect({ ...outside, port });
  for (const [callId, way] of Object.entries({ byPath, byContact: { from: one, uri: contact } })) {
    scene.ask('MESSAGE', { ...way, callId });
    expect(linesOf(scene.sent)).toEqual(['430 to 10.0.0.1:5060']);
  }
  expect(scene.opened).toEqual([]);
});

test('after a takeover a call to a phone gets 430 at once, and leaves a record but no ports', () => {
  const active = new ConnectedScene();
  const way = register(active, active.connect(outside));
  const scene = active.successor();
  const { message } = scene.ask('INVITE', { ...way, body: audio(voice) });
  expect([message.start, scene.openPorts.size]).toEqual(['SIP/2.0 430 Flow Failed', 0]);
  expect(scene.records).toMatchObject([{ reason: 'no-answer', status: 430 }]);
  expect(scene.dispatcher.refusals.dropped).toEqual({ 'no-flow': 1 });
});

test.each(['its connection ends', 'its dispatcher dies'])('a phone rings, and %s', (event) => {
  let scene = new ConnectedScene();
  const flow = scene.connect(outside);
  const invite = scene.ask('INVITE', register(scene, flow));
  scene.reply(invite, 180);
  if (event === 'its connection ends') scene.disconnect(flow);
  else scene = scene.successor();
  expect(linesOf(scene.sent)).toEqual(['430 to 10.0.0.1:5060']);
  expect(scene.dispatcher.calls.countOf(one.elementId)).toBe(0);
  // It comes back, and stops ringing, or has been picked up meanwhile.
  const again = scene.connect({ ...outside, port: 61_001 });
  scene.reply(scene.ask('REGISTER', { from: behindNat, callId: 'again' }, again), 200);
  expect(linesOf(scene.sent)).toEqual(['CANCEL to 198.51.100.7:61001', '200 to 198.51.100.7:61001']);
  scene.reply({ ...invite, to: again }, 200);
  expect(linesOf(scene.sent)).toEqual(['ACK to 198.51.100.7:61001', 'BYE to 198.51.100.7:61001']);
});

test.each([
  ['is cancelled', false, ['CANCEL to 10.0.0.1:5060']],
  ['goes on if it registers again', true, []],
])('the ringing call of a caller who has lost its connection %s', (_what, comesBack, lines) => {
  const active = new ConnectedScene();
  const flow = active.connect(outside);
  active.reply(active.ask('INVITE', { from: behindNat }, flow), 180);
  const successor = active.successor();
  active.disconnect(flow);
  for (const scene of [active, successor]) {
    const again = comesBack ? scene.connect(outside) : undefined;
    if (again !== undefined) register(scene, again);
    expect(linesOf(scene.wait(3_100).filter(({ to }) => to.transport === undefined))).toEqual(lines);
    if (again !== undefined) scene.disconnect(again);
    scene.wait(14_000);
    expect(scene.dispatcher.calls.countOf(one.elementId)).toBe(0);
  }
});

test('a response goes over the connection that has replaced that of its request', () => {
  const scene = new ConnectedScene();
  const flow = scene.connect(outside);
  const invite = scene.ask('INVITE', { from: behindNat }, flow);
  scene.disconnect(flow);
  const again = scene.connect(outside);
  register(scene, again);
  expect(scene.reply(invite, 200).to).toEqual(again);
});

test('in a call without a connection, an offer changes nothing, and a BYE ends it and is delivered later', () => {
  const scene = new ConnectedScene();
  const flow = scene.connect(outside);
  scene.call({ from: behindNat, body: audio(outside) }, flow);
  scene.disconnect(flow);
  expect(scene.askBack('INVITE', { body: audio(ear) }).message.status).toBe(430);
  expect(scene.speak('client', outside)).toEqual(voice);
  expect(scene.askBack('BYE', { number: 2 }).message.status).toBe(430);
  expect(scene.records).toMatchObject([{ reason: 'server-bye' }]);
  const again = scene.connect(outside);
  const bye = scene.reply(scene.ask('REGISTER', { from: behindNat, callId: 'r' }, again), 200);
  expect([bye.message.method, bye.to]).toEqual(['BYE', again]);
});

test('a phone without NAT is called at the port that it listens at, unless it has asked for its flow', () => {
  const scene = new ConnectedScene();
  const flow = scene.connect({ ...phone, port: 33_000 });
  const way = register(scene, flow, listening);
  scene.disconnect(flow);
  const { to } = scene.ask('INVITE', way);
  expect([to]).toEqual(scene.opened);
  expect(to).toMatchObject(listening);
  expect(linesOf(scene.disconnect(to, false))).toEqual(['430 to 10.0.0.1:5060']);

  const outbound = scene.connect({ ...phone, port: 33_001 });
  const text = request({ method: 'REGISTER', from: listening, callId: 'ob' }).replace(
    '5062>',
    '5062>;reg-id=1',
  );
  const headers = `Route: ${pathIn(first(scene.take(text, outbound).slice(-1)))}\n`;
  scene.disconnect(outbound);
  expect(scene.ask('MESSAGE', { ...way, headers, callId: 'm' }).message.status).toBe(430);
});

test('a trunk that cannot be reached gives a 503 that does not send the server away', () => {
  const scene = new ConnectedScene();
  const { to } = scene.ask('INVITE', { from: one, uri: 'sip:1@203.0.113.5;transport=tcp' });
  const { message } = first(scene.disconnect(to, false));
  expect([message.status, headerOf(message, 'Retry-After')]).toEqual([503, '']);
});

test.each([
  ['a trunk whose Contact', 'Contact: <sip:trunk@198.51.100.7:5060>', 'BYE to 198.51.100.7:5060'],
  ['a proxy whose Record-Route', 'Record-Route: <sip:198.51.100.7;lr>', 'BYE to 198.51.100.7:5060'],
  ['a phone whose source port', 'Contact: <sip:anna@198.51.100.7:61000>', '430 to 10.0.0.1:5060'],
  ['a phone with ob whose Contact', 'Contact: <sip:anna@198.51.100.7:5060;ob>', '430 to 10.0.0.1:5060'],
  ['a registered phone whose Contact', 'Contact: <sip:anna@198.51.100.7:5060>', '430 to 10.0.0.1:5060'],
])('after a takeover, a server hangs up on %s names its NAT', (who, header, line) => {
  const active = new ConnectedScene();
  const flow = active.connect(outside);
  const send = (method: string): Sent => {
    const text = request({ method, from: behindNat, callId: method }).replace(
      'To: <sip:ben',
      'To: <sip:anna',
    );
    return first(active.take(text.replace('Contact:', `${header}\nContact:`), flow));
  };
  if (who.includes('registered')) active.reply(send('REGISTER'), 200);
  active.reply(send('INVITE'), 200);
  expect(linesOf([active.successor().askBack('BYE', { callId: 'INVITE' })])).toEqual([line]);
});

test.each([
  ['INVITE', true, 'INVITE to 10.0.0.2:5060'],
  ['MESSAGE', false, 'MESSAGE to 10.0.0.2:5060'],
  ['MESSAGE', true, '503 to 10.0.1.7:5062'],
])('the connection to a server ends under a %s (it was open: %s)', (method, wasOpen, line) => {
  const scene = new ConnectedScene();
  scene.servers = servers.map((server) => ({ ...server, transport: 'tcp' }));
  expect(linesOf(scene.disconnect(scene.ask(method).to, wasOpen))).toEqual([line]);
});

test('a call that rings at a server whose connection ends is refused and cancelled', () => {
  const scene = new ConnectedScene();
  scene.servers = [one, two].map((server) => ({ ...server, transport: 'tcp' }));
  const invite = scene.ask('INVITE');
  scene.reply(invite, 180);
  expect(linesOf(scene.disconnect(invite.to))).toEqual(['503 to 10.0.1.7:5062', 'CANCEL to 10.0.0.1:5060']);
});

test.each([undefined, 'tls'] as const)(
  'a request over TCP whose Via says %s is answered there',
  (transport) => {
    const scene = new ConnectedScene();
    const flow = scene.connect(outside);
    const way = register(scene, flow, { ...outside, ...(transport && { transport }) });
    const { to, message } = first(scene.sent);
    expect(to).toEqual(flow);
    expect(topVia(message)).toMatch(/;received=198.51.100.7;rport=61000$/);
    expect(scene.ask('MESSAGE', way).to).toEqual(flow);
  },
);

test('only the first hop says ob, and the Path names the flow', () => {
  const scene = new ConnectedScene();
  const flow = scene.connect(outside);
  expect(register(scene, flow).headers).toBe(
    `Route: <sip:tcp-198.51.100.7-61000-61000@10.0.0.100:5060;lr;ob;flow=${flow.connection ?? ''}>\n`,
  );
  expect(register(scene, phone, phone, 'Via: SIP/2.0/UDP 10.0.1.8\n').headers).not.toContain(';ob');
});

test('a stored Path without a flow leads to the connection with its address, but never to a NAT', () => {
  const scene = new ConnectedScene();
  const way = (user: string, uri: string) => ({
    from: one,
    uri,
    headers: `Route: <sip:${user}@10.0.0.100;lr>\n`,
  });
  const nat = way('tcp-198.51.100.7-61000-5060', contact);
  scene.connect({ ...outside, port: 5060 });
  expect(scene.ask('MESSAGE', nat).message.status).toBe(430);
  const flow = scene.connect(outside);
  expect(scene.ask('MESSAGE', { ...nat, number: 2 }).to).toEqual(flow);
  const direct = way('tcp-10.0.1.7-33000-5062', 'sip:anna@10.0.1.7:5062');
  expect(scene.ask('MESSAGE', { ...direct, callId: 'direct' }).to).toMatchObject(listening);
});

test('the standby gets the identity of a connection', () => {
  const scene = new ConnectedScene();
  const flow = scene.connect(outside);
  scene.call({ from: behindNat }, flow);
  const copy = partnerMessages.parse({ type: 'call', call: scene.replicated.get('call-1') });
  expect(copy).toMatchObject({ call: { client: flow } });
});

test.each([
  ['192.0.2.1', '0020 0008 0001 a147 e112a643'],
  ['2001:db8:1234:5678:11:2233:4455:6677', '0020 0014 0002 a147 0113a9fa a5d3f179 bc25f4b5 bed2b9d9'],
])('STUN tells %s its address, as in the examples of RFC 5769', (host, attribute) => {
  const bytes = (text: string): Buffer => Buffer.from(text.replaceAll(' ', ''), 'hex');
  const id = '2112a442 b7e7a701 bc34d686 fa87dfae';
  const from = { host, port: 32_853 };
  const sent: unknown[] = [];
  const scene = new Scene({}, { sendSip: (data, to) => void sent.push(data, to) });
  scene.dispatcher.onSip(bytes(`0001 0000 ${id}`), from);
  const length = bytes(attribute).length.toString(16).padStart(4, '0');
  scene.dispatcher.onSip(bytes(`0001 0000 ${id}`), { host, port: 0 }); // a socket throws if it is to send there
  expect(sent).toEqual([bytes(`0101 ${length} ${id} ${attribute}`), from]);
  for (const other of [`0101 0000 ${id}`, `0001 0004 ${id}`, `0001 0000 0${id.slice(1)}`, '0001'])
    expect(bindingResponse(bytes(other), from)).toBeUndefined();
});
