import type { Deed, Verb } from '../view.ts';
import { elementNames, registrarNames, userNames } from './cast.ts';

const verbs: readonly Verb[] = ['start', 'kill', 'unplug', 'hang', 'wake', 'drain'];

export interface Action extends Deed {
  readonly atMs: number;
}

/** Everything that a page shows follows from this. */
export interface Moment {
  readonly seed: number;
  readonly timeMs: number;
  readonly actions: readonly Action[];
}

/** The part of a link after `#`: `seed=1&at=12.5&do=kill-A-3.25,start-A-9`; times in seconds. */
export function momentToHash({ seed, timeMs, actions }: Moment): string {
  const done = actions
    .filter(({ atMs }) => atMs <= timeMs)
    .map(({ verb, who, atMs }) => `${verb}-${who}-${atMs / 1_000}`);
  return `seed=${seed}&at=${timeMs / 1_000}${done.length === 0 ? '' : `&do=${done.join(',')}`}`;
}

/** Whatever is wrong in a link is left out. */
export function momentFromHash(hash: string): Moment {
  const values = new URLSearchParams(hash.replace(/^#/, ''));
  const names: readonly string[] = [...registrarNames, ...elementNames, ...userNames];
  const actions = (values.get('do') ?? '').split(',').flatMap((text): Action[] => {
    const [verbText, who = '', seconds] = text.split('-');
    const verb = verbs.find((other) => other === verbText);
    const atMs = Math.round(Number(seconds) * 1_000);
    return verb !== undefined && names.includes(who) && atMs >= 0 ? [{ atMs, verb, who }] : [];
  });
  return {
    seed: positive(values.get('seed')) || 1,
    timeMs: Math.min(Math.round(positive(values.get('at')) * 1_000), longestMs),
    actions: actions.sort((left, right) => left.atMs - right.atMs),
  };
}

/** A page computes everything up to its moment, so a link must not ask for a year. */
export const longestMs = 3_600_000;

function positive(text: string | null): number {
  const value = Number(text);
  return value > 0 ? value : 0;
}
