import { expect, test } from 'vitest';
import { browser, callFrom, elsewhere, home, register } from './browser-scene.ts';
import { ConnectedScene } from './connected-scene.ts';
import { ear, first, inside, linesOf, one, outside, two } from './scene.ts';
import { phone, response } from './signalling.ts';
import type { Sent } from './signalling.ts';

const counted = ({ dispatcher }: ConnectedScene): number => dispatcher.calls.countOf(one.elementId);
const respond = (scene: ConnectedScene, probe: Sent, status: number): readonly string[] =>
  linesOf(scene.take(response(probe, `${status} Status`, 'anna'), probe.to));

/** A call whose phone has just lost its connection. */
function disconnected(options: ConstructorParameters<typeof ConnectedScene>[0] = {}, device = browser) {
  const scene = new ConnectedScene({ mediaBypass: true, ...options });
  scene.servers = [one];
  const flow = register(scene, device, home);
  callFrom(scene, device, flow);
  scene.disconnect(flow);
  return scene;
}

test.each([true, false])('a closed tab frees its place without a BYE (bypass: %s)', (mediaBypass) => {
  const scene = disconnected({ mediaBypass, callsPerServer: 1 });
  scene.wait(29_000);
  expect(scene.ask('INVITE', { callId: 'early' }).message.status).toBe(503);
  expect(scene.wait(12_000)).toEqual([]);
  expect(counted(scene.successor())).toBe(0);
  expect(scene.ask('INVITE', { callId: 'late' }).to).toEqual(one);
});

test('a phone that does not return after a takeover stops counting', () => {
  const scene = disconnected().successor();
  scene.wait(41_000);
  expect(counted(scene)).toBe(0);
});

test('an abandoned call draws no new call to a drained server', () => {
  const scene = disconnected({ affinity: 'callee' });
  scene.wait(41_000);
  scene.servers = [two];
  expect(scene.ask('INVITE', { callId: 'next' }).to).toEqual(two);
});

test('both legs of a call between two phones stop counting, and count again', () => {
  const scene = disconnected();
  scene.reply(scene.ask('INVITE', { from: one, uri: `sip:ben@${phone.host}:${phone.port}` }), 200);
  scene.wait(51_000);
  expect(counted(scene)).toBe(0);
  register(scene, browser, elsewhere);
  scene.wait(10_000);
  expect(counted(scene)).toBe(2);
});

test('a call counts while its media is relayed, even without a connection', () => {
  const scene = disconnected({ mediaBypass: false });
  for (let round = 0; round < 20; round++) {
    scene.speak('client', { ...ear, host: home.host });
    scene.wait(5_000);
    expect(counted(scene)).toBe(1);
  }
});

test.each([
  ['a phone that accepts connections', phone, phone, ''],
  ['a proxy', inside, outside, 'Via: SIP/2.0/UDP 10.0.1.8\n'],
])('the call of %s counts on after its connection', (_who, named, source, headers) => {
  const scene = new ConnectedScene({ mediaBypass: true });
  const flow = scene.connect(source);
  scene.call({ from: { ...named, transport: 'tcp' }, headers }, flow);
  scene.disconnect(flow);
  scene.wait(120_000);
  expect(counted(scene)).toBe(1);
});

test.each([
  [200, 1],
  [500, 1],
  [404, 0],
  [481, 0],
])('a phone returns, and responds to OPTIONS in its call with %i', (status, count) => {
  const scene = disconnected();
  scene.wait(60_000);
  register(scene, browser, elsewhere);
  const probe = first(scene.sent);
  expect(probe.message).toMatchObject({ method: 'OPTIONS', cseq: 0, fromTag: 'ben', toTag: 'anna' });
  expect(respond(scene, probe, status)).toEqual([]);
  scene.wait(60_000);
  expect([counted(scene), scene.records.length]).toEqual([count, 0]);
});

test.each(['request', '2xx'])('a call counts again after a %s of a phone that rejected the probe', (sign) => {
  const scene = disconnected();
  const flow = register(scene, browser, elsewhere);
  respond(scene, first(scene.sent), 404);
  expect(counted(scene)).toBe(0);
  if (sign === '2xx') respond(scene, scene.askBack('INFO'), 200);
  else scene.ask('INFO', { from: browser.from, toTag: 'ben', number: 2 }, flow);
  expect(counted(scene)).toBe(1);
});

test('a 481 ends no call whose caller may still be waiting for the answer', () => {
  const scene = disconnected();
  register(scene, browser, elsewhere);
  expect(respond(scene, first(scene.sent), 481)).toEqual([]);
  respond(scene, first(scene.wait(10_000)), 200);
  expect(counted(scene)).toBe(1);
});

test('a 481 from another tab with the same instance ends no call', () => {
  const device = { ...browser, instance: '1' };
  const scene = disconnected({}, device);
  scene.wait(60_000);
  register(scene, { ...device, from: { ...device.from, host: 'other.invalid' } }, home);
  expect(respond(scene, first(scene.sent), 481)).toEqual([]);
  const flow = register(scene, device, { ...home, port: 61_001 });
  expect(counted(scene)).toBe(0);
  respond(scene, first(scene.sent), 200);
  expect([counted(scene), scene.askBack('BYE').to]).toEqual([1, flow]);
});

test.each([408, 430, 480])('a BYE that gets %i ends its leg at once', (status) => {
  const scene = new ConnectedScene();
  scene.call();
  scene.reply(scene.ask('BYE', { toTag: 'ben', number: 2 }), status);
  expect(counted(scene.successor())).toBe(0);
});
