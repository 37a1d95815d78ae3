import { expect, test } from 'vitest';
import { agedView, type Contact, freshnessOf } from '../src/page/freshness.ts';
import type { PoolView } from '../src/view.ts';

const empty: PoolView = { nowMs: 0, components: [], notes: [], totals: [] };

test.each<
  [Partial<PoolView>, Contact['connection'], silentForMs: number | undefined, isOld: boolean, notice?: string]
>([
  [{}, 'connecting', undefined, true, 'Connecting …'],
  [{}, 'lost', undefined, true, 'The command cannot be reached, trying again …'],
  [{}, 'open', 2_999, false],
  [
    {},
    'open',
    15_000,
    true,
    "The dashboard's process does not answer. This page shows how things were 15 s ago, and keeps trying.",
  ],
  [
    {},
    'lost',
    600_000,
    true,
    "The dashboard's process cannot be reached. This page shows how things were 10 min ago, and keeps trying.",
  ],
  [
    { oldList: { ageMs: 15_000 } },
    'open',
    0,
    false,
    'No registrar answers with a list. Servers are shown as they were 15 s ago.',
  ],
  [{ oldList: 'never' }, 'open', 0, false, 'No registrar has listed the servers yet.'],
  [{ phase: 'starting' }, 'open', 0, false, 'The demo is starting its processes …'],
  [{ phase: 'running' }, 'open', 0, false],
  [
    { phase: 'running' },
    'lost',
    1_000,
    true,
    'The demo cannot be reached. This page shows how things were 1 s ago, and keeps trying.',
  ],
  [
    { phase: 'ending' },
    'open',
    0,
    false,
    'The demo is ending. Its clients wait up to 10 s for answers to their pings …',
  ],
  [
    { phase: 'ended' },
    'lost',
    60_000,
    true,
    'The demo has ended. These are its final figures; its terminal has the details.',
  ],
])(
  'the view %j, when the connection is %s and silent for %s ms',
  (view, connection, silentForMs, isOld, notice?) => {
    expect(freshnessOf({ ...empty, ...view }, { connection, silentForMs })).toEqual({ isOld, notice });
  },
);

test('an old view offers nothing to do, and its ages go on growing', () => {
  const server = { name: 'A', kind: 'element', state: 'works', activity: { type: 'off' } } as const;
  const view: PoolView = { ...empty, components: [{ ...server, verbs: ['kill'], ageMs: 5_000 }] };
  expect(agedView(view, 4_000).components).toEqual([{ ...server, verbs: [], ageMs: 9_000 }]);
});
