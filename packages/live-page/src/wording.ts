// The words for components and totals: on the live page, in the demo, on the dashboard and in `top`.
import type { Activity, ComponentView, PoolView, Total, Verb } from './view.ts';

/** People read the manual's words: client, server, registrar. The texts in JSON for programs have the RFCs' terms. */
export type Wording = 'manual' | 'rfc';

export const nouns = { registrar: 'registrar', element: 'server', user: 'client' } as const;

/** A few words on what a component does, for its box on the map. */
export function activityText(activity: Activity, wording: Wording = 'manual'): string {
  switch (activity.type) {
    case 'watches': {
      const { address, listed, watched } = activity;
      const at = address === undefined ? '' : `${address}, `;
      if (wording === 'rfc')
        return `${at}${listed === undefined ? '' : `knows ${listed}, `}home of ${watched}`;
      if (listed === undefined) return `${at}watches ${counted(watched, 'server')}`;
      return `${at}lists ${counted(listed, 'server')}, watches ${watched}`;
    }
    case 'asked':
      return `${activity.address} has not answered yet`;
    case 'silent':
      return `${activity.address} does not answer`;
    case 'serves': {
      const home = activity.home && `${{ manual: 'watched by', rfc: 'home' }[wording]} ${activity.home}`;
      return `${counted(activity.sessions, 'session')}, ${home ?? 'no registrar'}`;
    }
    case 'deregistered':
      return 'has left the pool';
    case 'searches':
      return `looks for ${{ manual: 'a server', rfc: 'an element' }[wording]}`;
    case 'uses':
      return counted(activity.sessions, 'session') + optional(', pings ', activity.pinged);
    case 'status':
      return activity.text;
    default:
      return activity.type;
  }
}

type Named = Pick<ComponentView, 'name' | 'kind' | 'title'>;

/** The word before the name of a registrar or server that has no title of its own. */
export function titleNoun({ kind, title }: Named): string | undefined {
  if (title !== undefined || kind === 'user') return undefined;
  return kind === 'registrar' ? 'Registrar' : 'Server';
}

/** `Registrar R1`, `Server A`, `Anna`, or its own title. */
export function titleOf(component: Named, wording: Wording = 'manual'): string {
  const { name, kind, title } = component;
  const noun = titleNoun(component);
  if (noun === undefined) return title ?? name;
  if (wording === 'manual') return `${noun} ${name}`;
  return kind === 'registrar' ? `${noun} ${name.slice(1)}` : `Element ${name}`;
}

interface TotalWords {
  readonly name: string;
  /** Follows a value of 1, if that differs. */
  readonly singular?: string;
  /** Its key in JSON, if that differs. */
  readonly rfc?: string;
}

const totalWords: Readonly<Record<Total['of'], TotalWords>> = {
  registrars: { name: 'registrars', singular: 'registrar' },
  pools: { name: 'pools', singular: 'pool' },
  servers: { name: 'servers', singular: 'server', rfc: 'elements' },
  clients: { name: 'clients', singular: 'client', rfc: 'users' },
  serving: { name: 'serving' },
  drained: { name: 'drained' },
  slow: { name: 'slow' },
  sick: { name: 'sick' },
  expired: { name: 'expired' },
  leaving: { name: 'leaving' },
  'first-expiry': { name: 'first certificate expiry' },
  parts: { name: 'answers', singular: 'answer' },
  'answered-pings': { name: 'pings answered', singular: 'ping answered', rfc: 'answers' },
  'waiting-pings': { name: 'pings waiting', singular: 'ping waiting' },
  'lost-pings': { name: 'pings lost', singular: 'ping lost', rfc: 'lost' },
  pictures: { name: 'pictures', singular: 'picture' },
  'lost-points': { name: 'points lost', singular: 'point lost' },
  'moved-sessions': { name: 'sessions moved', singular: 'session moved' },
  'longest-pause': { name: 'longest pause, including painting', rfc: 'longest pause' },
  seed: { name: 'seed' },
  fidelity: { name: 'fidelity' },
  events: { name: 'events' },
};

/** What precedes a total's value, whatever that is: `pools: 1`. */
export function totalName({ of }: Pick<Total, 'of'>, wording: Wording = 'manual'): string {
  const { name, rfc = name } = totalWords[of];
  return { manual: name, rfc }[wording];
}

/** What follows a total's value on the page: `1 pool`, `2 pools`, `1 of 1 registrar`. */
export function totalLabel(total: Total): string {
  const { name, singular = name } = totalWords[total.of];
  return 'count' in total && total.count === 1 ? singular : name;
}

export function totalValue(total: Total): string {
  if (total.of === 'registrars') return `${total.working} of ${total.count}`;
  if (total.of === 'longest-pause') return `${total.durationMs} ms`;
  return 'text' in total ? total.text : String(total.count);
}

/** Tells what a visitor can do to a component. Unplugging depends on the transport. */
export function controlsText(verbs: readonly Verb[]): string {
  const unplug = verbs.includes('unplug') ? 'unplug it from the network, ' : '';
  return `Select a box to kill it, ${unplug}hang (freeze) it, or drain it (an orderly exit).`;
}

/** `15 s`, `3 min` or `2 h`. */
export function ageText(ageMs: number): string {
  const seconds = Math.round(ageMs / 1_000);
  if (seconds < 120) return `${seconds} s`;
  return seconds < 7_200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3_600)} h`;
}

/** Warns that the servers of a network may have changed; undefined while a registrar lists them. */
export function oldListText({ oldList }: PoolView): string | undefined {
  if (oldList === undefined) return undefined;
  if (oldList === 'never') return 'No registrar has listed the servers yet.';
  return `No registrar answers with a list. Servers are shown as they were ${ageText(oldList.ageMs)} ago.`;
}

/** `1 session`, `2 sessions`. */
export function counted(count: number, thing: string): string {
  return `${count} ${thing}${count === 1 ? '' : 's'}`;
}

export function optional(before: string, value: string | number | undefined): string {
  return value === undefined ? '' : `${before}${value}`;
}
