import { type Cause, type Mood, moodOf, type PoolEvent } from './events.ts';
import type { ComponentView, Note, PoolView, Verb } from './view.ts';
import { predicateOf } from './sentences.ts';
import { activityText, counted, optional, titleOf, totalName, totalValue } from './wording.ts';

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
      text: eventText(event),
    })),
    totals: totals.map((total) => [totalName(total, 'rfc'), totalValue(total)]),
    ...(pictures && { pictures }),
  };
}

function componentJson({ activity, ...component }: ComponentView): ComponentJson {
  return { ...component, title: titleOf(component, 'rfc'), detail: activityText(activity, 'rfc') };
}

const deeds: Readonly<Record<Verb, string>> = {
  start: 'started',
  kill: 'killed (SIGKILL)',
  unplug: 'lost its network',
  hang: 'hangs',
  wake: 'works again',
  drain: 'leaves (SIGTERM)',
};

/** What follows the name of the component in JSON, in the RFCs' terms. Programs may match these texts, so they do not change with the log's. */
export function eventText(event: PoolEvent): string {
  switch (event.type) {
    case 'start':
    case 'kill':
    case 'unplug':
    case 'hang':
    case 'wake':
    case 'drain':
      return deeds[event.type] + optional(', process ', event.pid) + optional(', ', causeText(event));
    case 'registered':
      return `joined ${event.pool ?? 'the pool'}${optional(' at ', event.home)}`;
    case 'removed':
      return `is no longer in ${event.pool ?? 'the pool'}${optional(': ', event.reason)}`;
    case 'new-home':
      return `has its home at ${event.home ?? 'another registrar'}`;
    case 'adopted':
      return `has its home at ${event.home}, ${event.afterMs} ms after the end of ${event.from}`;
    case 'peer-down':
      return `lost registrar ${event.peer}`;
    case 'takeover':
      return `took over ${counted(event.elements, 'element')} of ${event.from}`;
    case 'session':
      return `has a session with ${event.element}`;
    case 'moved':
      return `moved from ${event.from} to ${event.to} within ${event.pauseMs} ms`;
    case 'part-moved':
      return `part ${event.part}: ${event.from} → ${event.to}, a pause of ${event.pauseMs} ms`;
    case 'picture': {
      const end = event.missingPoints === 0 ? 'complete' : 'ended';
      return `picture ${event.number} ${end}, ${counted(event.missingPoints, 'point')} missing`;
    }
    case 'joined':
    case 'left':
      return `${event.type} the demo with ${event.elements.join(' and ')}`;
    case 'lost':
      return `no longer answers, and is gone with ${event.elements.join(' and ')}`;
    default:
      return predicateOf(event);
  }
}

/** Why the demo has done something to a component. */
export function causeText({ why, watched, served }: Cause): string | undefined {
  if (served !== undefined) return `while it serves ${served}`;
  return watched === undefined ? why : `the home of ${watched.join(', ')}`;
}
