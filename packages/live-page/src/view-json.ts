import { type Mood, moodOf } from './events.ts';
import type { ComponentView, Note, PoolView } from './view.ts';
import { activityText, sentenceOf, titleOf, totalName, totalValue } from './wording.ts';

/** A view as programs read it, from `top --json` and from a page's `/events`. Its fields and the names of its totals must not change. */
export interface ViewJson extends Pick<PoolView, 'nowMs' | 'pictures'> {
  readonly components: readonly ComponentJson[];
  readonly unfit?: readonly ComponentJson[];
  readonly notes: readonly NoteJson[];
  readonly totals: readonly (readonly [name: string, value: string])[];
}

export interface ComponentJson extends Omit<ComponentView, 'activity'> {
  readonly title: string;
  readonly detail: string;
}

interface NoteJson extends Omit<Note, 'event'> {
  readonly mood: Mood;
  readonly text: string;
}

export function viewJson({ nowMs, components, unfit, notes, totals, pictures }: PoolView): ViewJson {
  return {
    nowMs,
    components: components.map(componentJson),
    ...(unfit && { unfit: unfit.map(componentJson) }),
    notes: notes.map(({ event, ...note }) => ({
      ...note,
      mood: moodOf(event),
      text: sentenceOf(event, 'rfc'),
    })),
    totals: totals.map((total) => [totalName(total, 'rfc'), totalValue(total)]),
    ...(pictures && { pictures }),
  };
}

function componentJson({ activity, ...component }: ComponentView): ComponentJson {
  return { ...component, title: titleOf(component, 'rfc'), detail: activityText(activity, 'rfc') };
}
