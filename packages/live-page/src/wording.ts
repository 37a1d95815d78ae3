// The words for events, components and totals: on the live page, in the demo, on the dashboard and in `top`.
import type { Cause, PoolEvent, RemovalReason } from './events.ts';
import type { Activity, ComponentView, Total, Verb } from './view.ts';

/** People read the manual's words: client, server, registrar. The texts in JSON for programs have the RFCs' terms. */
export type Wording = 'manual' | 'rfc';

export const nouns = { registrar: 'registrar', element: 'server', user: 'client' } as const;

const deeds: Readonly<Record<Verb, string>> = {
  start: 'started',
  kill: 'killed (SIGKILL)',
  unplug: 'lost its network',
  hang: 'hangs',
  wake: 'works again',
  drain: 'leaves (SIGTERM)',
};

const removalReasons: Readonly<Record<RemovalReason, string>> = {
  deregistered: 'it has said goodbye',
  expired: 'it has not renewed its registration',
  'keep-alive-unanswered': 'it does not answer its registrar',
  'association-lost': 'its registrar has lost the connection to it',
  'adoption-failed': 'its new registrar cannot reach it',
  reported: 'clients cannot reach it',
  denied: 'the access rules exclude it',
  'removed-by-home': 'its registrar has removed it',
  unlisted: 'its registrar does not list it',
  'unreachable-from-here': 'a registrar cannot reach it',
};

const linkChanges = {
  cut: 'is cut off from',
  'cut-one-way': 'cannot send to',
  healed: 'is connected again to',
} as const;

/** What follows the name of the component. */
export function sentenceOf(event: PoolEvent, wording: Wording = 'manual'): string {
  const newHome = { manual: 'is now watched by', rfc: 'has its home at' }[wording];
  switch (event.type) {
    case 'exit': {
      const { exitCode, why } = event;
      const end = exitCode === null ? 'was killed by somebody else' : `ended with exit code ${exitCode}`;
      return end + optional(': ', why);
    }
    case 'registered':
      return `joined ${event.pool ?? 'the pool'}${optional(' at ', event.home)}`;
    case 'removed': {
      const reason = event.reason && { manual: removalReasons[event.reason], rfc: event.reason }[wording];
      return `is no longer in ${event.pool ?? 'the pool'}${optional(': ', reason)}`;
    }
    case 'new-home':
      return `${newHome} ${event.home ?? 'another registrar'}`;
    case 'adopted':
      return `${newHome} ${event.home}, ${event.afterMs} ms after the end of ${event.from}`;
    case 'no-registrar':
      return 'looks for a registrar';
    case 'state':
      return `is ${event.state}${event.reason ? `: ${event.reason}` : ''}`;
    case 'silent':
      return 'does not answer';
    case 'answers':
      return 'answers again';
    case 'peer-down':
      return `lost registrar ${event.peer}`;
    case 'takeover':
      return `took over ${counted(event.elements, { manual: 'server', rfc: 'element' }[wording])} of ${event.from}`;
    case 'session':
      return `has a session with ${event.element}`;
    case 'moved':
      return `moved from ${event.from} to ${event.to} within ${Math.round(event.tookMs)} ms`;
    case 'part-moved':
      return `part ${event.part}: ${event.from} → ${event.to}, a pause of ${Math.round(event.pauseMs)} ms`;
    case 'picture':
      return `picture ${event.number} complete, ${counted(event.missingPoints, 'point')} missing`;
    case 'joined':
      return `joined the demo with ${event.elements.join(' and ')}`;
    case 'left':
      return `left the demo with ${event.elements.join(' and ')}`;
    case 'lost':
      return `no longer answers, and is gone with ${event.elements.join(' and ')}`;
    case 'link':
      return `${linkChanges[event.change]} ${event.hosts.join(', ')}`;
    case 'remark':
      return event.text;
    default:
      return (
        deeds[event.type] + optional(', process ', event.pid) + optional(', ', causeText(event, wording))
      );
  }
}

/** Why the demo has done something to a component. */
export function causeText({ why, watched }: Cause, wording: Wording): string | undefined {
  if (watched === undefined) return why;
  return `${{ manual: 'while it watches', rfc: 'the home of' }[wording]} ${watched.join(', ')}`;
}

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

/** `1 session`, `2 sessions`. */
export function counted(count: number, thing: string): string {
  return `${count} ${thing}${count === 1 ? '' : 's'}`;
}

function optional(before: string, value: string | number | undefined): string {
  return value === undefined ? '' : `${before}${value}`;
}
