import type { Deed, Verb } from '../view.ts';
import { elementNames, registrarNames, userNames } from './cast.ts';

export const verbs: readonly Verb[] = ['start', 'kill', 'unplug', 'hang', 'wake', 'drain'];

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

/** A page computes everything up to its moment, so a link must not ask for a year. */
export const longestMs = 3_600_000;

export interface Link {
  readonly moment: Moment;
  /** The parts of the link that are wrong, and so are not in the moment. */
  readonly ignored: readonly string[];
}

/** Reads what {@link momentToHash} writes. */
export function linkFromHash(hash: string): Link {
  const values = new URLSearchParams(hash.replace(/^#/, ''));
  const ignored = [...values]
    .filter(([name]) => !['seed', 'at', 'do'].includes(name))
    .map(([name, text]) => (text === '' ? name : `${name}=${text}`));
  const read = <Value>(
    name: string,
    text: string,
    parse: (text: string) => Value | undefined,
  ): Value | undefined => {
    const value = parse(text);
    if (value === undefined) ignored.push(`${name}=${text}`);
    return value;
  };
  const seed = read('seed', values.get('seed') ?? '1', parseSeed) ?? 1;
  const timeMs = read('at', values.get('at') ?? '0', parseTimeMs) ?? 0;
  const actions = (values.get('do') ?? '')
    .split(',')
    .filter((text) => text !== '')
    .flatMap((text) => read('do', text, parseAction) ?? [])
    .sort((left, right) => left.atMs - right.atMs);
  return { moment: { seed, timeMs, actions }, ignored };
}

function parseSeed(text: string): number | undefined {
  const seed = Number(text);
  return Number.isSafeInteger(seed) && seed > 0 ? seed : undefined;
}

function parseTimeMs(seconds: string): number | undefined {
  const timeMs = Math.round(Number(seconds) * 1_000);
  return timeMs >= 0 && timeMs <= longestMs ? timeMs : undefined;
}

function parseAction(text: string): Action | undefined {
  const [, verbText, name, seconds = 'none'] = /^(\w+)-(\w+)-(.+)$/.exec(text) ?? [];
  const verb = verbs.find((other) => other === verbText);
  const who = [...registrarNames, ...elementNames, ...userNames].find((other) => other === name);
  const atMs = parseTimeMs(seconds);
  if (verb === undefined || who === undefined || atMs === undefined) return undefined;
  return { atMs, verb, who };
}
