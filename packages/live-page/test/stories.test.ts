import { expect, test } from 'vitest';
import { stories } from '../src/page/stories.ts';
import type { ComponentView } from '../src/view.ts';

function targets(title: string, components: readonly ComponentView[]): readonly string[] | undefined {
  const story = stories.find((other) => other.title === title);
  return story?.deeds({ nowMs: 0, components, notes: [], totals: [] }).map(({ who }) => who);
}

const working = { state: 'works', verbs: ['kill', 'hang'] } as const;

test('the stories kill the registrars that watch most servers', () => {
  const registrars = [0, 4, 1].map((watched, index): ComponentView => ({
    ...working,
    name: `R${index + 1}`,
    kind: 'registrar',
    activity: { type: 'watches', watched },
  }));
  expect(targets('Kill a registrar', registrars)).toEqual(['R2']);
  expect(targets('Kill all registrars but one', registrars)).toEqual(['R2', 'R3']);
  expect(targets('Kill all registrars but one', registrars.slice(0, 1))).toEqual([]);
});

test('a server that is being killed is not the busiest any more', () => {
  const servers: ComponentView[] = [
    { name: 'A', kind: 'element', state: 'works', verbs: ['kill'], activity: { type: 'leaves' }, load: 1 },
    {
      name: 'B',
      kind: 'element',
      ...working,
      activity: { type: 'serves', sessions: 0, home: 'R1' },
      load: 0,
    },
  ];
  expect(targets('Kill the busiest server', servers)).toEqual(['B']);
});
