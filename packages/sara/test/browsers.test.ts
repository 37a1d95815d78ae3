import { expect, test, vi } from 'vitest';
import { whyUnusable } from '../src/forwarding/data-planes.ts';
import { partnerMessages, textOf } from '../src/recovery/partner-messages.ts';
import { MediaTimeout } from '../src/sessions/sip/media-timeout.ts';
import { valuesOf } from '../src/sessions/sip/sip-fields.ts';
import { topVia } from '../src/sessions/sip/via.ts';
import { ConnectedScene } from './connected-scene.ts';
import { ear, linesOf, one, outside, Scene, voice } from './scene.ts';
import { audio, own } from './signalling.ts';

const ports = { wsPort: 8080, wssPort: 8443 };
const browser = { host: 'k3x9.invalid', port: 5060, transport: 'wss' } as const;
const webRtc = `${audio(ear)}a=ice-ufrag:abcd\na=fingerprint:sha-256 00:11\n`;
const unchanged = webRtc.replaceAll('\n', '\r\n');

// A browser says WSS also if a web proxy ends its TLS.
test.each([
  ['ws', 'WS', 8080],
  ['wss', 'WSS', 8443],
] as const)(
  'a call over %s has its own route and Via, and only its own connection (RFC 7118 section 5)',
  (transport, name, port) => {
    const scene = new ConnectedScene({ ...ports, mediaBypass: true });
    const flow = scene.connect({ ...outside, transport });
    const { message } = scene.call({ from: browser, body: webRtc }, flow);
    const routes = valuesOf(message, 'Record-Route');
    expect(routes).toEqual(['<sip:10.0.0.100:5060;lr>', `<sip:10.0.0.100:${port};transport=ws;lr>`]);
    expect([message.body, scene.openPorts.size]).toEqual([unchanged, 0]);
    const info = scene.askBack('INFO', { headers: `Route: ${routes.join(', ')}\n` });
    expect([info.to, valuesOf(info.message, 'Route')]).toEqual([flow, []]);
    expect(topVia(info.message)).toContain(`SIP/2.0/${name} 10.0.0.100:${port};`);
    expect(scene.reply(info, 200).to.host).toBe(one.host);
    scene.disconnect(flow);
    expect([scene.askBack('INFO', { number: 2 }).message.status, scene.opened]).toEqual([430, []]);
  },
);

test('the copy of a WebSocket has the transport beneath it, as the format demands', () => {
  const scene = new ConnectedScene(ports);
  scene.call({ from: browser }, scene.connect({ ...outside, transport: 'wss' }));
  const calls = scene.dispatcher.calls.live();
  const sent = calls.map((call): unknown => JSON.parse(textOf({ type: 'call', call })));
  expect(sent).toMatchObject([{ call: { client: { transport: 'tls' } } }]);
  expect(partnerMessages.parse(sent[0])).toEqual({ type: 'call', call: calls[0] });
});

test('without a bypass, WebRTC from or for a browser is refused, but other phones go on with a warning', () => {
  const scene = new ConnectedScene(ports);
  const log = vi.spyOn(scene.dispatcher.host, 'log');
  const flow = scene.connect({ ...outside, transport: 'wss' });
  scene.reply(scene.ask('REGISTER', { from: browser, callId: 'r' }, flow), 200);
  const sent = [
    scene.ask('INVITE', { from: browser, body: webRtc }, flow),
    scene.ask('INVITE', { from: one, callId: 'out', uri: 'sip:anna@k3x9.invalid:5060', body: webRtc }),
  ];
  expect(linesOf([...sent, ...scene.wait(5_000)])).toEqual([
    '488 to 198.51.100.7:61000',
    '488 to 10.0.0.1:5060',
  ]);
  expect(scene.dispatcher.refusals.dropped).toEqual({ 'needs-media-bypass': 2 });
  expect(scene.dispatcher.calls.live()).toEqual([]);
  expect(scene.ask('INVITE', { callId: 'udp', body: webRtc }).to).toEqual(one);
  expect(log).toHaveBeenLastCalledWith('warn', expect.stringContaining('--media-bypass'));
});

test.each([true, false])('a call that began with mediaBypass %s stays so at a successor', (mediaBypass) => {
  const [first, next] = [new Scene({ mediaBypass }), new Scene({ mediaBypass: !mediaBypass })];
  const timeout = new MediaTimeout(next.dispatcher, 60_000, 0);
  next.onCall = (call) => timeout.onCall(call);
  first.call();
  for (const call of first.replicated.values()) next.dispatcher.calls.copy(call);
  const invite = next.ask('INVITE', { toTag: 'ben', number: 2, body: webRtc });
  expect(invite.message.body === unchanged).toBe(mediaBypass);
  next.wait(70_000);
  expect(next.dispatcher.calls.live()).toHaveLength(mediaBypass ? 1 : 0);
});

test('a bypassed call fills its server, and is forgotten only after twelve hours without SIP', () => {
  const scene = new Scene({ mediaBypass: true });
  scene.call();
  scene.wait(11.9 * 3_600_000);
  expect(scene.dispatcher.calls.countOf(one.elementId)).toBe(1);
  scene.wait(0.2 * 3_600_000);
  expect(scene.records).toMatchObject([{ reason: 'silence' }]);
});

test.each([
  ['ends with the server that has its media', voice, 0],
  ['outlives a server that has not', outside, 1],
])('a bypassed call %s', (_what, media, left) => {
  const scene = new Scene({ mediaBypass: true });
  scene.reply(scene.ask('INVITE', { body: webRtc }), 200, { body: audio(media) });
  scene.dispatcher.onServerLost(one.elementId);
  expect(scene.dispatcher.calls.live()).toHaveLength(left);
});

test.each([
  [{ wssPort: 443 }, 'certificate'],
  [{ wsPort: own.port }, 'port of its own'],
  [{ wssPort: 5061, sipTls: {} }, 'port of its own'],
  [{ wsPort: 80, protocol: 'rtsp' }, 'SIP only'],
  [{ mediaBypass: true, mediaTimeoutMs: 60_000 }, 'media timeout'],
  [{ mediaBypass: true, dataPlane: 'kernel' }, 'data plane'],
] as const)('%j is refused', (options, why) => {
  expect(whyUnusable({ address: own, ...options }, 'linux')).toContain(why);
});
