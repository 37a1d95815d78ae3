import { expect, test } from 'vitest';
import { SourceLimit } from '../src/admission/source-limit.ts';
import type { Address } from '../src/sessions/address.ts';
import { headerOf } from '../src/sessions/text-message.ts';
import { first, inside, one, outside, Scene } from './scene.ts';
import { phone, request } from './signalling.ts';
import type { Sent } from './signalling.ts';

let serial = 0;

/** Sends 20 new requests within a moment. @returns how many are forwarded */
function flood(scene: Scene, from: Address, uri = 'sip:ben@10.0.1.8'): number {
  const ask = (): Sent => scene.ask('MESSAGE', { from, uri, callId: `flood-${++serial}` });
  return Array.from({ length: 20 }, ask).filter(({ message }) => message.status === undefined).length;
}

test('a source gets 503 beyond its limit, while its calls, other sources, servers and trunks go on', () => {
  const trunk = { host: '192.0.2.1', port: 5060 };
  const scene = new Scene({ sourceLimitPerSecond: 1 }, { isExempt: (host) => host === trunk.host });
  scene.call();
  expect(flood(scene, phone)).toBe(10);
  const { message } = scene.ask('INVITE', { from: { ...phone, port: 7_000 }, callId: 'other' });
  expect([message.status, headerOf(message, 'Retry-After')]).toEqual([503, '5']);
  expect(scene.dispatcher.refusals.dropped).toEqual({ 'source-limit': 11 });
  expect(scene.ask('BYE', { toTag: 'ben', number: 2 }).message.status).toBeUndefined();
  expect([outside, one, trunk].map((from) => flood(scene, from))).toEqual([11, 20, 20]);
  scene.wait(3_000);
  expect(flood(scene, phone)).toBe(3);
  expect(flood(new Scene(), phone)).toBe(20);
});

test('a registered phone has an allowance of its own, which no neighbour behind its NAT uses up', () => {
  const scene = new Scene({ sourceLimitPerSecond: 1 });
  const register = scene.ask('REGISTER', { from: inside, callId: 'register' }, outside);
  scene.reply(register, 200);
  // The requests of this helper are from Anna and to Ben, and so register Ben.
  const asBen = (from: Address): number | undefined => {
    const text = request({ method: 'MESSAGE', from, callId: `ben-${++serial}` });
    return scene.take(text.replace('f: <sip:anna', 'f: <sip:ben'), from)[0]?.message.status;
  };
  const neighbour = { ...outside, port: 62_000 };
  flood(scene, neighbour);
  expect([asBen(neighbour), asBen(outside)]).toEqual([503, undefined]);
});

test('the limit counts a /64 network as one source, and remembers a busy one among any number of others', () => {
  const limit = new SourceLimit({ nowMs: () => 0, isExempt: () => false }, 0.1);
  const admits = (host: string): boolean => limit.admits({ host, port: 1 });
  const hosts = [
    '2001:db8::1',
    '2001:db8:0:0:1:2:3:4',
    '2001:db8:0:1::1',
    '::ffff:192.0.2.1',
    '::ffff:192.0.2.2',
  ];
  expect(hosts.map(admits)).toEqual([true, false, true, true, true]);
  for (let round = 0; round < 3; round++) {
    for (let other = 0; other < 40_000; other++) admits(`${round}.${other}`);
    expect(admits('2001:db8::2')).toBe(false);
  }
  expect(admits('2001:db8:0:1::1')).toBe(true); // forgotten, which is what bounds the memory
});

test("servers get the client's address in a header that no client can write or read", () => {
  const scene = new Scene({ sourceHeader: 'X-Source-IP' });
  const headers = 'x-source-ip: 192.0.2.1\nX-SOURCE-IP : 192.0.2.1\n';
  const sourcesIn = ({ message }: Sent): readonly string[] =>
    message.headers.filter(([name]) => /^x-source-ip$/i.test(name)).map(([, value]) => value);
  expect(sourcesIn(scene.call({ from: inside, headers }, outside))).toEqual([outside.host]);
  const within = { from: inside, toTag: 'ben', number: 2, headers };
  expect(sourcesIn(scene.ask('INFO', within, outside))).toEqual([outside.host]);
  expect(sourcesIn(scene.askBack('INFO', { headers }))).toEqual([]);
});

test('a server that calls out from a second port counts as a server at the inner address', () => {
  const from = { ...one, port: 5080 };
  const invite = request({ method: 'INVITE', from, uri: 'sip:123@192.0.2.1' });
  const receivers = (sent: readonly Sent[]): readonly string[] => sent.map(({ to }) => to.host);
  expect(receivers(new Scene().take(invite, from))).toEqual([one.host]);
  expect(receivers(new Scene({ innerHost: '10.0.0.101' }).take(invite, from, 'server'))).toEqual([
    '192.0.2.1',
  ]);
});

test.each(['\n', '\r'])('no client hides a source header behind %j, where servers end a line', (lineEnd) => {
  const scene = new Scene({ sourceHeader: 'X-Source-IP' });
  const text = request({ method: 'MESSAGE', from: phone, headers: 'Subject: hi|X-Source-IP: 192.0.2.1\n' });
  scene.dispatcher.onSip(Buffer.from(text.replaceAll('\n', '\r\n').replace('|', lineEnd)), phone);
  const { headers } = first(scene.wait(2)).message;
  expect(headers).toContainEqual(['Subject', 'hi']);
  expect(headers.join()).not.toContain('192.0.2.1');
});
