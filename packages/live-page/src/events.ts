import type { Note, Verb } from './view.ts';

/**
 * Something that happens to a component, whoever runs the pool: the page itself, the demo, or a network. Other
 * components are given by name.
 */
export type PoolEvent =
  /** What somebody has done to it. @property why in a few words, for people */
  | { readonly type: Verb; readonly pid?: number | undefined; readonly why?: string | undefined }
  /** Its process has ended, although nobody wanted that. Without a code, a signal has ended it. */
  | { readonly type: 'exit'; readonly exitCode: number | null; readonly why?: string | undefined }
  // Of an element
  | { readonly type: 'registered'; readonly pool?: string; readonly home: string | undefined }
  | { readonly type: 'removed'; readonly pool?: string; readonly reason?: string }
  | { readonly type: 'new-home'; readonly home: string | undefined }
  | { readonly type: 'adopted'; readonly home: string; readonly from: string; readonly afterMs: number }
  | { readonly type: 'no-registrar' }
  | { readonly type: 'state'; readonly state: string; readonly reason?: string }
  // Of a registrar
  | { readonly type: 'silent' | 'answers' }
  | { readonly type: 'peer-down'; readonly peer: string }
  | { readonly type: 'takeover'; readonly from: string; readonly elements: number }
  // Of a user. Parts of a picture count from 1.
  | { readonly type: 'session'; readonly element: string }
  | { readonly type: 'moved'; readonly from: string; readonly to: string; readonly tookMs: number }
  | {
      readonly type: 'part-moved';
      readonly part: number;
      readonly from: string;
      readonly to: string;
      readonly pauseMs: number;
    }
  | { readonly type: 'picture'; readonly number: number; readonly missingPoints: number }
  // Of a machine of the demo
  | { readonly type: 'joined' | 'left' | 'lost'; readonly elements: readonly string[] };

const keptNotes = 300;

/** Takes the events of a pool, and keeps the latest as sentences. */
export class EventLog {
  /** Oldest first. */
  readonly notes: Note[] = [];
  readonly #nowMs: () => number;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  get nowMs(): number {
    return this.#nowMs();
  }

  add(who: string, event: PoolEvent, title?: string): void {
    this.note(who, moodOf(event), sentenceOf(event), title);
  }

  /** For what only developers see, such as the faults of a test. */
  note(who: string, mood: Note['mood'], text: string, title?: string): void {
    this.notes.push({ atMs: this.nowMs, who, mood, text, ...(title && { title }) });
    if (this.notes.length > keptNotes) this.notes.shift();
  }
}

const deeds: Readonly<Record<Verb, string>> = {
  start: 'started',
  kill: 'killed (SIGKILL)',
  unplug: 'lost its network',
  hang: 'hangs',
  wake: 'works again',
  drain: 'leaves (SIGTERM)',
};

/** What follows the name of the component. */
export function sentenceOf(event: PoolEvent): string {
  switch (event.type) {
    case 'exit': {
      const { exitCode, why } = event;
      const end = exitCode === null ? 'was killed by somebody else' : `ended with exit code ${exitCode}`;
      return end + optional(': ', why);
    }
    case 'registered':
      return `joined ${event.pool ?? 'the pool'}${optional(' at ', event.home)}`;
    case 'removed':
      return `is no longer in ${event.pool ?? 'the pool'}${optional(': ', event.reason)}`;
    case 'new-home':
      return `has its home at ${event.home ?? 'another registrar'}`;
    case 'adopted':
      return `has its home at ${event.home}, ${event.afterMs} ms after the end of ${event.from}`;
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
      return `took over ${counted(event.elements, 'element')} of ${event.from}`;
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
    default:
      return deeds[event.type] + optional(', process ', event.pid) + optional(', ', event.why);
  }
}

const badNews = new Set<PoolEvent['type']>(['kill', 'unplug', 'hang', 'exit', 'silent', 'peer-down', 'lost']);
const plainNews = new Set<PoolEvent['type']>([
  'drain',
  'removed',
  'new-home',
  'no-registrar',
  'state',
  'left',
]);

function moodOf(event: PoolEvent): Note['mood'] {
  if (event.type === 'picture') return event.missingPoints === 0 ? 'plain' : 'bad';
  if (event.type === 'state' && ['sick', 'expired'].includes(event.state)) return 'bad';
  if (badNews.has(event.type)) return 'bad';
  return plainNews.has(event.type) ? 'plain' : 'good';
}

/** What an element does, in its box on the map. */
export function elementDetail(sessions: number, home: string | undefined): string {
  return `${counted(sessions, 'session')}, ${home === undefined ? 'no registrar' : `home ${home}`}`;
}

/** `1 session`, `2 sessions`. */
export function counted(count: number, thing: string): string {
  return `${count} ${thing}${count === 1 ? '' : 's'}`;
}

function optional(before: string, value: string | number | undefined): string {
  return value === undefined ? '' : `${before}${value}`;
}
