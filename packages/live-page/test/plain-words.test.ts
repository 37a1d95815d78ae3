import { expect, test } from 'vitest';
import { type PoolEvent, sentenceOf } from '../src/events.ts';
import { inPlainWords, plainSentence, totalLabel } from '../src/plain-words.ts';

test.each<[PoolEvent, string]>([
  [
    { type: 'removed', reason: 'association-lost' },
    'is no longer in the pool: its registrar has lost the connection to it',
  ],
  [{ type: 'new-home', home: 'R2' }, 'is now watched by R2'],
  [{ type: 'adopted', home: 'R2', from: 'R1', afterMs: 5 }, 'is now watched by R2, 5 ms after the end of R1'],
  [{ type: 'takeover', from: 'R1', elements: 2 }, 'took over 2 servers of R1'],
  [{ type: 'kill', why: 'the home of A, B' }, 'killed (SIGKILL), while it watches A, B'],
  // What users have written stays.
  [{ type: 'registered', pool: 'element', home: 'R1' }, 'joined element at R1'],
  [{ type: 'state', state: 'sick', reason: 'association-lost' }, 'is sick: association-lost'],
])('%j is told in plain words', (event, text) => {
  expect(plainSentence(sentenceOf(event))).toBe(text);
});

test('a view names servers and clients, and says what a registrar does', () => {
  const common = { state: 'works', verbs: [] } as const;
  const { components, totals } = inPlainWords({
    nowMs: 0,
    notes: [],
    totals: [['elements', '1']],
    components: [
      { ...common, kind: 'registrar', name: 'R1', title: 'Registrar 1', detail: 'knows 2, home of 1' },
      { ...common, kind: 'registrar', name: 'R2', title: 'R2 0x1', detail: '10.0.0.1:9901, home of 1' },
      { ...common, kind: 'element', name: 'A', title: 'Element A', detail: '1 session, home R1' },
      { ...common, kind: 'user', name: 'Anna', title: 'Anna', detail: 'looks for an element' },
    ],
  });
  expect(totals).toEqual([['servers', '1']]);
  expect(components.map(({ title, detail }) => `${title}: ${detail}`)).toEqual([
    'Registrar R1: lists 2 servers, watches 1',
    'R2 0x1: 10.0.0.1:9901, watches 1 server',
    'Server A: 1 session, watched by R1',
    'Anna: looks for a server',
  ]);
});

test.each([
  ['1', 'pools', 'pool'],
  ['11', 'pools', 'pools'],
  ['0', 'servers', 'servers'],
  ['1', 'sessions moved', 'session moved'],
  ['1', 'sick', 'sick'],
  ['1 of 1', 'registrars', 'registrar'],
  ['1 of 2', 'registrars', 'registrars'],
])('the total %s of "%s" is labelled "%s"', (value, name, label) => {
  expect(totalLabel(name, value)).toBe(label);
});
