import type { ComponentView, Deed, PoolView, Verb } from '../view.ts';

export interface Story {
  readonly title: string;
  /** What to do now; nothing if nobody is left to do it to. */
  readonly deeds: (view: PoolView) => readonly Deed[];
}

/** What visitors want to see, in the order of their keys. */
export const stories: readonly Story[] = [
  { title: 'Kill the busiest server', deeds: (view) => deedsTo('kill', busiestElement(view)) },
  { title: 'Hang a server', deeds: (view) => deedsTo('hang', busiestElement(view)) },
  { title: 'Kill a registrar', deeds: (view) => deedsTo('kill', working(view, 'registrar').slice(0, 1)) },
  {
    title: 'Kill all registrars but one',
    deeds: (view) => deedsTo('kill', working(view, 'registrar').slice(1)),
  },
  {
    title: 'Start everything',
    deeds: ({ components }) => [
      ...deedsTo(
        'start',
        components.filter(({ verbs }) => verbs.includes('start')),
      ),
      ...deedsTo(
        'wake',
        components.filter(({ verbs }) => verbs.includes('wake')),
      ),
    ],
  },
];

function deedsTo(verb: Verb, components: readonly ComponentView[]): Deed[] {
  return components.map(({ name }) => ({ verb, who: name }));
}

function working({ components }: PoolView, kind: ComponentView['kind']): ComponentView[] {
  return components.filter((component) => component.kind === kind && component.state === 'works');
}

/** Prefers the servers in the middle of a tile: the load also counts pings and tiles that are about to end. */
function busiestElement(view: PoolView): ComponentView[] {
  const elements = working(view, 'element');
  const painting = elements.filter(({ isMidTile }) => isMidTile);
  return (painting.length > 0 ? painting : elements)
    .sort((left, right) => (right.load ?? 0) - (left.load ?? 0))
    .slice(0, 1);
}
