// The log for people: on the live page, in the demo, on the dashboard and in `top`. view-json.ts has the texts for programs.
import type { Cause, PoolEvent, RemovalReason } from './events.ts';
import type { Deed, Note, Verb } from './view.ts';
import { counted, optional } from './wording.ts';

const participles: Readonly<Record<Verb, string>> = {
  start: 'started',
  kill: 'killed',
  unplug: 'unplugged',
  hang: 'made to hang',
  wake: 'brought back',
  drain: 'drained',
};

const deeds: Readonly<Record<Verb, string>> = {
  start: 'started',
  kill: 'was killed (SIGKILL)',
  unplug: 'was unplugged from the network',
  hang: 'hangs',
  wake: 'works again',
  drain: 'was drained, and shuts down gracefully',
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

const list = new Intl.ListFormat('en-GB');

/** `Registrar R1` or `Server A`. Clients and the hosts of a test world go by their names. */
export function subjectOf(name: string): string {
  if (/^R\d+$/.test(name)) return `Registrar ${name}`;
  return /^[A-Z]$/.test(name) ? `Server ${name}` : name;
}

/** A whole sentence, without its full stop, since it may end with a text from elsewhere. */
export function sentenceOf({ who, title, event }: Omit<Note, 'atMs'>): string {
  switch (event.type) {
    case 'moved':
      return continuation(`${who}'s pings`, event);
    case 'part-moved':
      return continuation(`part ${event.part} of ${who}'s picture`, event);
    case 'picture':
      return event.missingPoints === 0
        ? `${who}'s picture ${event.number} is complete`
        : `${who}'s picture ${event.number} ended with ${counted(event.missingPoints, 'point')} missing`;
    case 'joined':
      return `Machine ${who} joined the demo with ${list.format(event.elements)}`;
    case 'left':
      return `Machine ${who} left the demo with ${list.format(event.elements)}`;
    case 'lost':
      return `Machine ${who} no longer answers, and is gone with ${list.format(event.elements)}`;
    default:
      return `${title === undefined ? subjectOf(who) : `Server ${title}`} ${predicateOf(event)}`;
  }
}

function continuation(
  session: string,
  { from, to, pauseMs }: Extract<PoolEvent, { type: 'moved' | 'part-moved' }>,
): string {
  // A session also moves when its client hangs, so this does not say that the previous server has failed.
  const previous = from === to ? '' : ` in place of ${from},`;
  return `${subjectOf(to)} continued ${session}${previous} after a pause of ${pauseMs} ms`;
}

type OwnSentence = 'moved' | 'part-moved' | 'picture' | 'joined' | 'left' | 'lost';

/** What follows the name of the component. */
export function predicateOf(event: Exclude<PoolEvent, { type: OwnSentence }>): string {
  switch (event.type) {
    case 'exit': {
      const { exitCode, why } = event;
      const end = exitCode === null ? 'was killed by somebody else' : `ended with exit code ${exitCode}`;
      return end + optional(': ', why);
    }
    case 'registered':
      return `joined ${event.pool ?? 'the pool'}${optional(' at registrar ', event.home)}`;
    case 'removed':
      return `is no longer in ${event.pool ?? 'the pool'}${optional(': ', event.reason && removalReasons[event.reason])}`;
    case 'new-home':
      return `is now watched by ${event.home ?? 'another registrar'}`;
    case 'adopted':
      return `is now watched by ${event.home}, ${event.afterMs} ms after ${event.from} stopped`;
    case 'no-registrar':
      return 'looks for a registrar';
    case 'last-server':
      return 'was the last working server, so the clients wait for one';
    case 'state':
      return `is ${event.state}${event.reason ? `: ${event.reason}` : ''}`;
    case 'silent':
      return 'does not answer';
    case 'answers':
      return event.isFirstTime ? 'answers for the first time' : 'answers again';
    case 'peer-down':
      return `lost contact with ${event.peer}`;
    case 'takeover':
      return `took over ${counted(event.elements, 'server')} from ${event.from}`;
    case 'session':
      return `has a session with server ${event.element}`;
    case 'picture-cancelled':
      return `cancelled picture ${event.number} at ${event.percent} %`;
    case 'picture-lost':
      return `lost picture ${event.number} at ${event.percent} %, with ${counted(event.missingPoints, 'point')} still to come`;
    case 'pings-lost':
      return `lost ${counted(event.count, 'ping')} that had no answer yet`;
    case 'link':
      return `${linkChanges[event.change]} ${event.hosts.join(', ')}`;
    case 'remark':
      return event.text;
    default:
      return deeds[event.type] + optional(' as process ', event.pid) + optional(' ', causeClause(event));
  }
}

function causeClause({ why, watched, served }: Cause): string | undefined {
  if (served !== undefined) return `while serving ${served}`;
  return watched === undefined ? why : `while watching ${list.format(watched)}`;
}

/** What a visitor has done in one go: `Server A was killed`, or `A and R1 were started; B was brought back`. */
export function actionSentence(done: readonly Deed[]): string {
  const verbs = [...new Set(done.map(({ verb }) => verb))];
  const clauses = verbs.map((verb) => {
    const names = done.flatMap((deed) => (deed.verb === verb ? deed.who : []));
    const subject = list.format(done.length === 1 ? names.map(subjectOf) : names);
    return `${subject} ${names.length === 1 ? 'was' : 'were'} ${participles[verb]}`;
  });
  return clauses.join('; ');
}

/** @param why what the component does instead, such as `is off` */
export function rejectionSentence({ verb, who }: Deed, why: string): string {
  return `${subjectOf(who)} cannot be ${participles[verb]}, because it ${why}.`;
}
