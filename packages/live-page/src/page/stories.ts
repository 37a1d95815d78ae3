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
  { title: 'Kill a registrar', deeds: (view) => deedsTo('kill', busiestRegistrars(view).slice(0, 1)) },
  {
    title: 'Kill all registrars but one',
    deeds: (view) => deedsTo('kill', busiestRegistrars(view).slice(0, -1)),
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

/** What hangs, leaves the pool or is shown by an old view does not offer to hang. */
function working({ components }: PoolView, kind: ComponentView['kind']): ComponentView[] {
  return components.filter((component) => component.kind === kind && component.verbs.includes('hang'));
}

/** Those that watch most servers come first, because their end has most to show. */
function busiestRegistrars(view: PoolView): ComponentView[] {
  const watched = ({ activity }: ComponentView): number =>
    activity.type === 'watches' ? activity.watched : 0;
  return working(view, 'registrar').sort((left, right) => watched(right) - watched(left));
}

/** Prefers the servers in the middle of a tile: the load also counts pings and tiles that are about to end. */
function busiestElement(view: PoolView): ComponentView[] {
  const elements = working(view, 'element');
  const painting = elements.filter(({ isMidTile }) => isMidTile);
  return (painting.length > 0 ? painting : elements)
    .sort((left, right) => (right.load ?? 0) - (left.load ?? 0))
    .slice(0, 1);
}
