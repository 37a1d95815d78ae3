import { expect, test } from 'vitest';
import { partnerMessages } from '../src/recovery/partner-messages.ts';
import type { Address } from '../src/sessions/address.ts';
import type { Latching } from '../src/sessions/latching.ts';
import { ear, inside, one, outside, Scene, voice } from './scene.ts';
import { audio, response } from './signalling.ts';

const proxy = { host: '192.0.2.30', port: 5060 };
const announced = { host: inside.host, port: 40_000 };
const atNat = { host: outside.host, port: 61_002 };
/** Another public address of the same NAT. */
const second = { host: '198.51.100.8', port: 62_000 };
const neighbour = { host: '198.51.100.66', port: 6_666 };
const stranger = { host: '203.0.113.66', port: 6_666 };
const phoneVia = `Via: SIP/2.0/UDP ${inside.host};received=${outside.host};branch=z9hG4bKphone\n`;

function callBehindNat(mediaLatching?: Latching): Scene {
  const scene = new Scene(mediaLatching && { mediaLatching });
  scene.call({ from: inside, body: audio(announced) }, outside);
  return scene;
}

/** These send in turn. @returns whether the server hears each, and who then hears the server */
function after(scene: Scene, ...senders: readonly Address[]): readonly unknown[] {
  return [...senders.map((from) => scene.speak('client', from) !== undefined), scene.speak('server', voice)];
}

test.each([proxy, { host: '10.0.1.30', port: 5060 }])(
  'a phone behind NAT talks through the proxy $host',
  (from) => {
    const scene = new Scene({ mediaLatching: 'signalled' });
    scene.call({ from, body: audio(announced), headers: phoneVia });
    expect(after(scene)).toEqual([{ host: outside.host, port: announced.port }]);
    expect(after(scene, stranger, atNat, neighbour)).toEqual([false, true, false, atNat]);
  },
);

test('a media relay beside the proxy gets the audio, whatever the Via says', () => {
  const scene = new Scene();
  scene.call({ from: { host: '10.0.1.30', port: 5060 }, body: audio(ear), headers: phoneVia });
  expect(after(scene, { host: '10.0.1.66', port: 1 })).toEqual([false, ear]);
});

test('a called phone is heard from the host that its proxy has written into the Contact', () => {
  const scene = new Scene();
  const invite = scene.ask('INVITE', { from: one, uri: `sip:ben@${proxy.host}`, body: audio(voice) });
  const ok = response(invite, '200 OK', 'ben', audio(announced));
  scene.take(ok.replace(/^Contact: .*/m, `Contact: <sip:ben@${outside.host}:61000>`), proxy);
  expect(after(scene, stranger, atNat)).toEqual([false, true, atNat]);
});

test.each<[Latching | undefined, readonly Address[], readonly unknown[]]>([
  [undefined, [stranger, second, neighbour, second], [false, true, false, true, second]],
  [undefined, [neighbour, atNat, neighbour], [true, true, false, atNat]],
  [
    undefined,
    [{ ...atNat, port: announced.port }, second],
    [true, false, { ...atNat, port: announced.port }],
  ],
  ['any', [stranger, second], [true, false, stranger]],
  ['signalled', [second, atNat], [false, true, atNat]],
])(
  'an unnamed host can only be the first, and yields to a named one: %s, %j',
  (latching, senders, result) => {
    expect(after(callBehindNat(latching), ...senders)).toEqual(result);
  },
);

test('nobody unnamed is heard before the answer, or from a phone without NAT, or on the side of the server', () => {
  const ringing = new Scene({ mediaLatching: 'any' });
  const invite = ringing.ask('INVITE', { from: inside, body: audio(announced) }, outside);
  ringing.speak('client', neighbour);
  ringing.reply(invite, 200, { body: audio(voice) });
  expect(ringing.speak('server', stranger)).toBeUndefined();
  expect(after(ringing, second)).toEqual([true, second]);
  const plain = new Scene({ mediaLatching: 'any' });
  plain.call();
  expect(after(plain, stranger)).toEqual([false, ear]);
});

test('RTCP follows RTP to the second address', () => {
  const scene = callBehindNat();
  const isHeard = (from: Address): boolean => scene.dispatcher.calls.route(20_005, from) !== undefined;
  expect(isHeard(neighbour)).toBe(false);
  scene.speak('client', second);
  expect([isHeard(neighbour), isHeard({ ...second, port: 62_001 })]).toEqual([false, true]);
});

test('neither a refresh nor a takeover opens a stream that has been heard', () => {
  const scene = callBehindNat();
  scene.speak('client', second);
  const again = { from: inside, toTag: 'ben', number: 2, body: audio(announced) };
  scene.reply(scene.ask('INVITE', again, outside), 200, { body: audio(voice) });
  const standby = new Scene();
  for (const call of scene.replicated.values()) {
    const copy = partnerMessages.parse(JSON.parse(JSON.stringify({ type: 'call', call })));
    if (copy.type === 'call') standby.dispatcher.calls.copy(copy.call);
  }
  for (const each of [scene, standby]) expect(after(each, neighbour)).toEqual([false, second]);
});

test("a trunk's other hosts may send its media, but not get it, and not send a phone's", () => {
  const gateway = { host: '192.0.2.77', port: 30_000 };
  const named = { host: proxy.host, port: 40_000 };
  const isTrunk = (host: string): boolean => host.startsWith('192.0.2.');
  const [trunk, phone] = [new Scene({}, { isTrunk }), new Scene({}, { isTrunk })];
  trunk.call({ from: proxy, body: audio(named) });
  phone.call();
  expect(after(trunk, gateway, stranger)).toEqual([true, false, named]);
  expect(trunk.speak('server', gateway)).toBeUndefined();
  expect(after(phone, gateway)).toEqual([false, ear]);
});
