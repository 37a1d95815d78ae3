import { expect, test } from 'vitest';
import { headerOf } from '../src/sessions/text-message.ts';
import { ConnectedScene } from './connected-scene.ts';
import { first, inside, linesOf, one, outside, Scene, two } from './scene.ts';
import { audio, request, response } from './signalling.ts';
import type { Sent } from './signalling.ts';

const from = { ...inside, transport: 'tcp' } as const;

/** The phone registers over a new connection. @returns what it gets there */
function comeBack(scene: ConnectedScene): readonly Sent[] {
  const flow = scene.connect(outside);
  const text = request({ method: 'REGISTER', from, callId: flow.connection ?? '' });
  scene.reply(first(scene.take(text.replace('<sip:ben', '<sip:anna'), flow)), 200);
  return scene.sent.filter(
    ({ to, message }) => to.connection === flow.connection && message.method !== 'REGISTER',
  );
}

test.each([true, false])('a refusal is owed until its ACK (its connection had ended: %s)', (hasEnded) => {
  const active = new ConnectedScene();
  const flow = active.connect(outside);
  const invite = active.ask('INVITE', { from }, flow);
  active.reply(invite, 180);
  if (hasEnded) active.disconnect(flow);
  active.reply(invite, 486, { headers: 'Retry-After: 9\n' });
  const scene = active.successor();
  scene.wait(60_000);
  const { message, to } = first(comeBack(scene));
  expect([message.status, message.toTag, headerOf(message, 'Retry-After')]).toEqual([486, 'ben', '9']);
  expect(scene.ask('ACK', { from, toTag: 'ben' }, to).to).toEqual(one);
  expect(comeBack(scene)).toEqual([]);
});

test('a standby never learns of a refusal without the response that the phone is owed', () => {
  const scene = new ConnectedScene();
  const invite = scene.ask('INVITE', { from }, scene.connect(outside));
  scene.reply(invite, 180);
  const copies: unknown[] = [];
  scene.onCall = ({ state, owed }) => copies.push([state, owed?.length]);
  scene.reply(invite, 486);
  expect(copies).toEqual([['refused', 1]]);
});

test('the response to a MESSAGE without a Contact is delivered once', () => {
  const scene = new ConnectedScene();
  const flow = scene.connect(outside);
  const register = request({ method: 'REGISTER', from, callId: 'r' }).replace('<sip:ben', '<sip:anna');
  scene.reply(first(scene.take(register, flow)), 200);
  const sent = first(scene.take(request({ method: 'MESSAGE', from }).replace(/Contact.*\n/, ''), flow));
  scene.disconnect(flow);
  scene.reply(sent, 202);
  expect([comeBack(scene), comeBack(scene)].map(linesOf)).toEqual([['202 to 198.51.100.7:61000'], []]);
});

test.each(['before', 'after'])(
  'a call that the other dispatcher brings %s the 200 for REGISTER finds its phone',
  (when) => {
    const [stalled, scene] = [new ConnectedScene(), new ConnectedScene()];
    stalled.call({ from }, stalled.connect(outside));
    const flow = scene.connect(outside);
    const text = request({ method: 'REGISTER', from, callId: 'r' }).replace('<sip:ben', '<sip:anna');
    const register = first(scene.take(text, flow));
    if (when === 'after') scene.reply(register, 200);
    for (const call of stalled.replicated.values()) {
      scene.dispatcher.calls.copy(call);
      scene.dispatcher.calls.onAdopted?.(call);
    }
    if (when === 'before') scene.reply(register, 200);
    expect(scene.askBack('BYE').to).toEqual(flow);
  },
);

test('a request in one call brings the other calls of a phone to its new connection', () => {
  const scene = new ConnectedScene();
  const flow = scene.connect(outside);
  for (const callId of ['held', 'call-1']) scene.call({ from, callId, body: audio(outside) }, flow);
  scene.disconnect(flow);
  const again = scene.connect(outside);
  scene.ask('INFO', { from, toTag: 'ben', number: 2 }, again);
  expect(scene.askBack('BYE', { callId: 'held' }).to).toEqual(again);
});

test("a dead server's BYE waits until its phone has answered it", () => {
  const scene = new ConnectedScene();
  const flow = scene.connect(outside);
  scene.call({ from }, flow);
  scene.disconnect(flow);
  scene.dispatcher.onServerLost(one.elementId);
  scene.wait(600_000);
  const bye = first(comeBack(scene));
  scene.take(response(bye, '200 OK', 'anna'), bye.to);
  scene.wait(40_000);
  expect([bye.message.method, scene.dispatcher.calls.legs('call-1')]).toEqual(['BYE', []]);
});

test('both ends get a BYE when the ports of a silent call close', () => {
  const scene = new Scene({ silentCallMs: 15_000 });
  scene.call();
  expect(linesOf(scene.wait(20_100))).toEqual(['BYE to 10.0.1.7:5062', 'BYE to 10.0.0.1:5060']);
});

test.each(['callee', 'caller'] as const)(
  'tenants with one extension and one Contact stay apart (%s)',
  (affinity) => {
    const scene = new Scene({ affinity });
    const send = (method: string, domain: string, source = outside, given = {}): Sent => {
      const text = request({ method, from: inside, callId: method + domain, ...given });
      return first(scene.take(text.replaceAll(/\w+@example.org/g, `100@${domain}`), source));
    };
    scene.servers = [one];
    scene.reply(send('REGISTER', 'a.example'), 200);
    scene.servers = [two];
    scene.reply(send('REGISTER', 'b.example', { ...outside, host: '203.0.113.9' }), 200);
    scene.servers = [one, two];
    const domains = ['A.example', 'b.example', '10.0.0.100'];
    expect(domains.map((domain) => send('INVITE', domain).to)).toEqual([one, two, two]);
    expect(send('MESSAGE', 'a.example', one, { from: one, uri: `sip:anna@${inside.host}` }).to).toEqual(
      outside,
    );
  },
);
