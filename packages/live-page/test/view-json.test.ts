import { expect, test } from 'vitest';
import { viewJson } from '../src/view-json.ts';

const common = { state: 'works', verbs: [] } as const;

test("programs get a view with texts in the RFCs' terms, and with no other fields", () => {
  const sick = { ...common, kind: 'element', name: 'e2', title: '0x000000e2', pool: 'orders' } as const;
  const json = viewJson({
    nowMs: 9,
    components: [{ ...common, kind: 'registrar', name: 'R1', activity: { type: 'watches', watched: 1 } }],
    unfit: [{ ...sick, activity: { type: 'status', text: 'sick, tcp/10.0.0.2:80' } }],
    notes: [{ atMs: 5, who: 'e1', title: '0x000000e1 on web', event: { type: 'new-home', home: 'R1' } }],
    totals: [
      { of: 'registrars', count: 2, working: 1 },
      { of: 'servers', count: 1 },
    ],
    pictures: [],
  });
  expect(json).toStrictEqual({
    nowMs: 9,
    components: [{ ...common, kind: 'registrar', name: 'R1', title: 'Registrar 1', detail: 'home of 1' }],
    unfit: [{ ...sick, detail: 'sick, tcp/10.0.0.2:80' }],
    notes: [{ atMs: 5, who: 'e1', title: '0x000000e1 on web', mood: 'plain', text: 'has its home at R1' }],
    totals: [
      ['registrars', '1 of 2'],
      ['elements', '1'],
    ],
    pictures: [],
  });
});
