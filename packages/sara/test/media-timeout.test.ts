import { expect, test } from 'vitest';
import { MediaTimeout } from '../src/sessions/sip/media-timeout.ts';
import { ear, linesOf, one, Scene, voice } from './scene.ts';
import { audio } from './signalling.ts';

const timeoutMs = 60_000;
const byes = ['BYE to 10.0.1.7:5062', 'BYE to 10.0.0.1:5060'];

class TimedScene extends Scene {
  readonly timeout: MediaTimeout;

  constructor(blindMs = 0, limitMs = timeoutMs) {
    super();
    this.timeout = new MediaTimeout(this.dispatcher, limitMs, blindMs);
    this.onCall = (call) => this.timeout.onCall(call);
  }

  /** A re-INVITE of the phone. */
  change(number: number, offer: string, answer: string, status = 200): void {
    this.reply(this.ask('INVITE', { toTag: 'ben', number, body: offer }), status, { body: answer });
  }

  byesWithin(ms: number): readonly string[] {
    return [...new Set(linesOf(this.wait(ms)))].filter((line) => line.startsWith('BYE'));
  }
}

test('both sides of a silent call get a BYE, and its record ends with its last packet', () => {
  const scene = new TimedScene();
  scene.call();
  for (const side of ['client', 'client', 'server', 'server'] as const) {
    expect(scene.byesWithin(timeoutMs - 1)).toEqual([]);
    scene.speak(side, side === 'client' ? ear : voice);
  }
  const endedAt = new Date(scene.clock.nowMs).toISOString();
  expect(scene.byesWithin(timeoutMs / 2)).toEqual([]);
  scene.reply(scene.askBack('OPTIONS'), 408);
  expect(scene.byesWithin(timeoutMs / 2 + 1_100)).toEqual(byes);
  expect(scene.records).toMatchObject([{ reason: 'silence', endedAt, packets: { client: 2, server: 2 } }]);
  expect([scene.openPorts.size, scene.dispatcher.calls.countOf(one.elementId)]).toEqual([0, 0]);
});

const video = 'm=video 40002 RTP/AVP 96\n';

test.each([
  ['sendonly', `${audio(ear)}a=sendonly\n`, `${audio(voice)}a=recvonly\n`],
  ['inactive in the answer only', audio(ear), `${audio(voice)}a=inactive\n`],
  ['inactive for the session', audio(ear).replace('m=', 'a=inactive\nm='), audio(voice)],
  ['no address', audio({ ...ear, host: '0.0.0.0' }), audio(voice)],
  ['only its audio', `${audio(ear)}a=inactive\n${video}`, `${audio(voice)}a=inactive\n${video}`],
])('a call on hold goes on, and gets the whole time when it is resumed: %s', (_how, offer, answer) => {
  const scene = new TimedScene();
  scene.call();
  scene.change(2, offer, answer);
  expect(scene.byesWithin(10 * timeoutMs)).toEqual([]);
  scene.change(3, audio(ear), audio(voice));
  expect(scene.byesWithin(timeoutMs)).toEqual([]);
  expect(scene.byesWithin(1_100)).toEqual(byes);
});

test('a refused hold is none, and a call that rings has no timeout', () => {
  const scene = new TimedScene();
  const invite = scene.ask('INVITE', { body: audio(ear) });
  scene.reply(invite, 183, { body: audio(voice) });
  scene.wait(2 * timeoutMs);
  scene.reply(invite, 200, { body: audio(voice) });
  scene.change(2, `${audio(ear)}a=inactive\n`, audio(voice), 488);
  expect(scene.byesWithin(timeoutMs + 1_100)).toEqual(byes);
});

test('a packet that the kernel shows late keeps the call', () => {
  const scene = new TimedScene(5_000);
  scene.call();
  expect(scene.byesWithin(timeoutMs + 5_000)).toEqual([]);
  scene.speak('client', ear);
  expect(scene.byesWithin(timeoutMs)).toEqual([]);
});

test('a standby ends nothing, and counts from its takeover', () => {
  const scene = new TimedScene();
  scene.call();
  scene.isActive = false;
  scene.wait(3.9 * timeoutMs);
  scene.isActive = true;
  scene.dispatcher.onActive();
  expect(scene.byesWithin(timeoutMs)).toEqual([]);
  expect(scene.byesWithin(1_100)).toEqual(byes);
});

test('the legs between two phones end together', () => {
  const scene = new TimedScene();
  scene.call();
  scene.wait(5_000);
  const out = scene.ask('INVITE', { from: one, uri: 'sip:ben@10.0.1.8', branch: 'out', body: audio(voice) });
  scene.reply(out, 200, { body: audio({ host: '10.0.1.8', port: 40_000 }) });
  expect(scene.byesWithin(timeoutMs)).toEqual([]);
  expect(scene.byesWithin(1_100)).toEqual([...byes, 'BYE to 10.0.1.8:5060']);
  expect(scene.records.map(({ reason }) => reason)).toEqual(['silence', 'silence']);
});

test('a call whose BYE is never answered keeps that reason', () => {
  const scene = new TimedScene(0, 5_000);
  scene.call();
  scene.ask('BYE', { toTag: 'ben', number: 2 });
  scene.wait(60_000);
  expect(scene.records).toMatchObject([{ reason: 'client-bye' }]);
});
