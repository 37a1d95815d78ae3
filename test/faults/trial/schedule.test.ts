import { expect, test } from 'vitest';
import { faultText, lineFaults, schedule, transports } from './schedule.ts';

test('the same seed gives the same faults, and another seed others', () => {
  expect(schedule('tls', 1, 4)).toEqual(schedule('tls', 1, 4));
  expect(schedule('tls', 2, 4)).not.toEqual(schedule('tls', 1, 4));
});

test.each(transports)(
  'two minutes on %s have every kind of fault, and no track overlaps itself',
  (transport) => {
    const kinds = Object.entries({
      'all registrars': ['kill'],
      registrar: ['kill', 'replace', 'stop', 'slow', 'restart'],
      server: ['kill', 'stop', 'slow', 'restart', 'drain', 'throw', 'hang'],
      client: ['kill', 'stop'],
      machine: transport === 'tls' ? ['kill', 'stop'] : [],
      line: lineFaults(transport),
    }).flatMap(([on, names]) => names.map((kind) => `${on} ${kind}`));
    for (let seed = 1; seed <= 20; seed++) {
      const tracks = schedule(transport, seed, 2).flat();
      expect(new Set(tracks.flat().map(({ on, kind }) => `${on} ${kind}`))).toEqual(new Set(kinds));
      for (const track of tracks) {
        const times = track.flatMap(({ atMs, durationMs }) => [atMs, atMs + durationMs]);
        expect(times).toEqual(times.toSorted((one, other) => one - other));
      }
    }
  },
);

test('the processes of one host live through the second half, so that growth shows', () => {
  const late = schedule('tcp', 1, 60).slice(15).flat(2).map(faultText);
  expect(late.filter((text) => /^(kill|replace|restart) (.*-1|all registrars)$/.test(text))).toEqual([]);
});
