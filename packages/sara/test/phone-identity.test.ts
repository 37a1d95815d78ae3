import { expect, test } from 'vitest';
import { browser, callFrom, elsewhere, home, register, sendRegister } from './browser-scene.ts';
import { ConnectedScene } from './connected-scene.ts';
import { first, inside, linesOf, outside } from './scene.ts';
import { response } from './signalling.ts';

const withInstance = { ...browser, instance: '1' };
const otherContact = { ...browser.from, host: 'other.invalid' };
const privateContact = { ...browser, from: { ...browser.from, ...inside } };
const nextDoor = { ...home, port: 61_001 };

function talking(device = browser) {
  const scene = new ConnectedScene();
  const flow = register(scene, device, home, { callId: 'first-register' });
  callFrom(scene, device, flow);
  return { scene, flow };
}

test.each([
  ['its Contact', browser, browser],
  ['its instance', withInstance, { ...withInstance, from: otherContact }],
])('a phone in a new network is known by %s, also after a takeover', (_by, before, after) => {
  const { scene: active } = talking(before);
  for (const scene of [active.successor(), active]) {
    const flow = register(scene, after, elsewhere);
    expect(scene.askBack('BYE').to).toEqual(flow);
  }
});

test.each([
  ['user', { ...withInstance, user: 'eve@example.org' }],
  ['domain', { ...withInstance, user: 'anna@other.example' }],
  ['instance', { ...withInstance, instance: '2' }],
])('a phone with the same address and Contact, but another %s, gets nothing', (_what, neighbour) => {
  const { scene, flow } = talking(withInstance);
  scene.disconnect(flow);
  register(scene, neighbour, home);
  expect(scene.askBack('BYE').message.status).toBe(430);
});

test.each([
  [100, ''],
  [401, ''],
  [403, ''],
  [200, 'Expires: 0\n'],
])('a REGISTER that binds nothing moves nothing (%i %j)', (status, headers) => {
  const { scene, flow } = talking();
  scene.reply(sendRegister(scene, browser, scene.connect(nextDoor), { headers }), status);
  expect(scene.askBack('BYE').to).toEqual(flow);
});

test('a late 200 for a REGISTER does not bring a call back to an earlier connection', () => {
  const { scene, flow } = talking();
  const refresh = sendRegister(scene, browser, flow);
  const again = register(scene, browser, elsewhere);
  scene.reply(refresh, 200);
  expect(scene.askBack('BYE').to).toEqual(again);
});

test.each(['before', 'after'])('an anonymous call follows the phone that registered %s it began', (when) => {
  const scene = new ConnectedScene();
  const flow = when === 'before' ? register(scene, browser, home) : scene.connect(home);
  callFrom(scene, { ...browser, user: 'anonymous@anonymous.invalid' }, flow);
  if (when === 'after') scene.reply(sendRegister(scene, browser, flow), 200);
  const again = register(scene, browser, elsewhere);
  expect(scene.askBack('BYE').to).toEqual(again);
});

test('the call of an unregistered phone follows only its own user', () => {
  const scene = new ConnectedScene();
  const flow = scene.connect(home);
  callFrom(scene, browser, flow);
  register(scene, { ...browser, user: 'eve@example.org' }, nextDoor);
  expect(scene.askBack('INFO').to).toEqual(flow);
  const again = register(scene, browser, elsewhere);
  expect(scene.askBack('BYE', { number: 2 }).to).toEqual(again);
});

test.each([
  ['a second tab with the same instance', withInstance, { ...withInstance, from: otherContact }, nextDoor],
  ['the same private Contact in another network', privateContact, privateContact, elsewhere],
])('%s takes no call from an open connection', (_what, device, twin, source) => {
  const { scene, flow } = talking(device);
  register(scene, twin, source);
  expect(scene.askBack('BYE').to).toEqual(flow);
});

test.each(['keeps its Call-ID', 'loses its old connection'])(
  'a private Contact moves if its phone %s',
  (what) => {
    const { scene, flow } = talking(privateContact);
    const callId = what === 'keeps its Call-ID' ? 'first-register' : 'new';
    const again = register(scene, privateContact, elsewhere, { callId });
    if (callId === 'new') scene.disconnect(flow);
    expect(scene.askBack('BYE').to).toEqual(again);
  },
);

test('a twin that was registered when a call began never gets it', () => {
  const scene = new ConnectedScene();
  const flow = register(scene, privateContact, home);
  const twin = register(scene, privateContact, elsewhere);
  callFrom(scene, privateContact, flow);
  scene.disconnect(flow);
  scene.reply(sendRegister(scene, privateContact, twin), 200);
  expect(scene.askBack('BYE').message.status).toBe(430);
});

test("a request within a call does not bring a neighbour's call along", () => {
  const { scene: active } = talking();
  const own = { from: browser.from, callId: 'own' };
  active.call(own, active.connect(nextDoor));
  const scene = active.successor();
  scene.ask('INFO', { ...own, toTag: 'ben', number: 2 }, scene.connect(nextDoor));
  expect(scene.askBack('BYE').message.status).toBe(430);
});

test('a call does not move out of TLS', () => {
  const scene = new ConnectedScene();
  const flow = register(scene, withInstance, { ...home, transport: 'wss' });
  callFrom(scene, withInstance, flow);
  register(scene, withInstance, elsewhere);
  expect(scene.askBack('BYE').to).toEqual(flow);
});

test('a BYE that went into a dead connection is sent again over the new one', () => {
  const { scene } = talking();
  scene.askBack('BYE');
  register(scene, browser, elsewhere);
  expect(linesOf(scene.sent)).toEqual(['BYE to 203.0.113.9:61000', '200 to 203.0.113.9:61000']);
  expect(scene.records).toMatchObject([{ reason: 'server-bye' }]);
});

test.each([elsewhere, nextDoor])('a caller who moves to $host while it rings gets the answer', (source) => {
  const scene = new ConnectedScene();
  const invite = scene.ask('INVITE', { from: browser.from }, register(scene, browser, home));
  const again = register(scene, browser, source);
  expect(scene.reply(invite, 200).to).toEqual(again);
});

test.each([
  ['moves with its instance', { instance: '1' }, elsewhere.host],
  ['stays without an instance', {}, outside.host],
])('a call over UDP %s', (_what, instance, host) => {
  const scene = new ConnectedScene();
  const device = { ...browser, from: inside, ...instance };
  callFrom(scene, device, register(scene, device, outside));
  register(scene, device, { ...outside, host: elsewhere.host });
  expect(scene.askBack('BYE').to.host).toBe(host);
});

test('the call of a closed tab does not fall back to connections that its phone has left', () => {
  const { scene, flow } = talking();
  register(scene, browser, nextDoor);
  scene.disconnect(register(scene, browser, elsewhere));
  scene.disconnect(flow);
  expect(scene.askBack('BYE').message.status).toBe(430);
});

/** A device responds to the request that the dispatcher has just sent. */
function respond(scene: ConnectedScene, method: string, status: number): void {
  const sent = first(scene.sent);
  expect(sent.message.method).toBe(method);
  scene.take(response(sent, `${status} Status`, 'anna'), sent.to);
}

const secondTab = { ...withInstance, from: otherContact };

test.each([
  ['Call-ID', browser, browser, nextDoor, { callId: 'twin' }],
  ['IP address', privateContact, privateContact, elsewhere, {}],
  ['Contact', withInstance, secondTab, nextDoor, {}],
])('a twin that returns first after a takeover is known by its %s', (_by, device, twin, source, given) => {
  const active = new ConnectedScene();
  register(active, twin, source, given);
  callFrom(active, device, register(active, device, home));
  const scene = active.successor();
  register(scene, twin, source, given);
  expect(scene.askBack('BYE').message.status).toBe(430);
  const flow = register(scene, device, home);
  expect(first(scene.sent)).toMatchObject({ to: flow, message: { method: 'BYE' } });
});

test('a guessed identity lasts only once its phone has shown that it has the call', () => {
  const active = new ConnectedScene();
  callFrom(active, browser, active.connect(home));
  const scene = active.successor();
  const idle = { ...browser, instance: '2' };
  const idleFlow = register(scene, idle, nextDoor);
  respond(scene, 'OPTIONS', 481);
  const flow = register(scene, withInstance, home);
  respond(scene, 'OPTIONS', 200);
  scene.reply(sendRegister(scene, idle, idleFlow), 200);
  expect(scene.askBack('BYE').to).toEqual(flow);
});

test.each(['before', 'after'])('a BYE sent %s a new twin registers stays owed until its 2xx', (when) => {
  const { scene, flow } = talking();
  scene.disconnect(flow);
  if (when === 'before') scene.askBack('BYE');
  register(scene, browser, nextDoor);
  if (when === 'after') {
    respond(scene, 'OPTIONS', 481);
    scene.askBack('BYE');
  }
  respond(scene, 'BYE', 481);
  scene.wait(60_000);
  register(scene, browser, home);
  respond(scene, 'BYE', 200);
  register(scene, browser, elsewhere);
  expect(linesOf(scene.sent)).toEqual(['200 to 203.0.113.9:61000']);
});

test('an unfamiliar device that has disowned a call gets no more of its requests', () => {
  const { scene, flow } = talking(withInstance);
  scene.disconnect(flow);
  const twinFlow = register(scene, secondTab, nextDoor);
  respond(scene, 'OPTIONS', 481);
  scene.reply(sendRegister(scene, secondTab, twinFlow), 200);
  expect(scene.askBack('UPDATE').message.status).toBe(430);
});

test('a call that a new twin has disowned returns to its connected owner', () => {
  const { scene, flow } = talking();
  register(scene, browser, nextDoor);
  respond(scene, 'OPTIONS', 481);
  respond(scene, 'OPTIONS', 200);
  expect(scene.askBack('BYE').to).toEqual(flow);
});

test.each(['refreshes its binding', 'is new'])('a twin over UDP that %s does not keep a call', (what) => {
  const scene = new ConnectedScene();
  const device = { ...withInstance, from: inside };
  const twin = { ...device, from: { ...inside, host: '192.168.77.7' } };
  const source = { ...outside, host: elsewhere.host };
  if (what !== 'is new') register(scene, twin, source);
  callFrom(scene, device, register(scene, device, outside));
  register(scene, twin, source);
  if (what === 'is new') respond(scene, 'OPTIONS', 481);
  expect(scene.askBack('BYE').to.host).toBe(outside.host);
});

test("a new twin's 481 to an UPDATE does not end the owner's call", () => {
  const { scene, flow } = talking();
  scene.disconnect(flow);
  register(scene, browser, nextDoor);
  respond(scene, 'OPTIONS', 481);
  scene.askBack('UPDATE');
  respond(scene, 'UPDATE', 481);
  scene.wait(60_000);
  expect(scene.records).toEqual([]);
});
