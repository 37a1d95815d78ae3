import type { RegistrarEvent } from '@rserpool/pool-engine';
import type { Note, Verb } from './view.ts';

export type RemovalReason = Extract<RegistrarEvent, { type: 'removed' }>['reason'];

export type Mood = 'bad' | 'good' | 'plain';

/** Why the demo has done something to a component. */
export interface Cause {
  /** In a few words, as the link between the machines of a demo carries it. */
  readonly why?: string | undefined;
  /** Instead, for a registrar: the servers that depend on it. */
  readonly watched?: readonly string[];
  /** Instead, for a server: the client that depends on it. */
  readonly served?: string;
}

/**
 * Something that happens to a component, whoever runs the pool: the page itself, the demo, or a network. Other
 * components are given by name.
 */
export type PoolEvent =
  /** What somebody has done to it. */
  | ({ readonly type: Verb; readonly pid?: number | undefined } & Cause)
  /** Its process has ended, although nobody wanted that. Without a code, a signal has ended it. */
  | { readonly type: 'exit'; readonly exitCode: number | null; readonly why?: string | undefined }
  // Of an element
  | { readonly type: 'registered'; readonly pool?: string; readonly home: string | undefined }
  | { readonly type: 'removed'; readonly pool?: string; readonly reason?: RemovalReason }
  | { readonly type: 'new-home'; readonly home: string | undefined }
  | { readonly type: 'adopted'; readonly home: string; readonly from: string; readonly afterMs: number }
  | { readonly type: 'no-registrar' }
  /** It has stopped serving, and no other element serves. */
  | { readonly type: 'last-server' }
  | { readonly type: 'state'; readonly state: string; readonly reason?: string }
  // Of a registrar
  | { readonly type: 'silent' }
  | { readonly type: 'answers'; readonly isFirstTime: boolean }
  | { readonly type: 'peer-down'; readonly peer: string }
  | { readonly type: 'takeover'; readonly from: string; readonly elements: number }
  // Of a user. Parts of a picture count from 1.
  | { readonly type: 'session'; readonly element: string }
  /** Its pings continue after a pause (pause-meter.ts). `tookMs` is only the search for the next element. */
  | {
      readonly type: 'moved';
      readonly from: string;
      readonly to: string;
      readonly tookMs: number;
      readonly pauseMs: number;
    }
  | {
      readonly type: 'part-moved';
      readonly part: number;
      readonly from: string;
      readonly to: string;
      readonly pauseMs: number;
    }
  | { readonly type: 'picture'; readonly number: number; readonly missingPoints: number }
  /** The user has left in order, and no longer wants the rest. */
  | { readonly type: 'picture-cancelled'; readonly number: number; readonly percent: number }
  /** The user has died while it waited for the rest. */
  | {
      readonly type: 'picture-lost';
      readonly number: number;
      readonly percent: number;
      readonly missingPoints: number;
    }
  | { readonly type: 'pings-lost'; readonly count: number }
  // Of a machine of the demo
  | { readonly type: 'joined' | 'left' | 'lost'; readonly elements: readonly string[] }
  // Of a host in a test world
  | {
      readonly type: 'link';
      readonly change: 'cut' | 'cut-one-way' | 'healed';
      readonly hosts: readonly string[];
    }
  /** A finished sentence from elsewhere, such as the fault of a test. */
  | { readonly type: 'remark'; readonly mood: Mood; readonly text: string };

const keptNotes = 300;

/** Takes the events of a pool, and keeps the latest. */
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
    this.notes.push({ atMs: this.nowMs, who, event, ...(title && { title }) });
    if (this.notes.length > keptNotes) this.notes.shift();
  }
}

const badNews = new Set<PoolEvent['type']>([
  'kill',
  'unplug',
  'hang',
  'exit',
  'last-server',
  'silent',
  'peer-down',
  'lost',
  'picture-lost',
  'pings-lost',
]);
const plainNews = new Set<PoolEvent['type']>([
  'drain',
  'removed',
  'new-home',
  'no-registrar',
  'state',
  'left',
  'picture-cancelled',
  'link',
]);

export function moodOf(event: PoolEvent): Mood {
  if (event.type === 'remark') return event.mood;
  if (event.type === 'picture') return event.missingPoints === 0 ? 'plain' : 'bad';
  if (event.type === 'state' && ['slow', 'sick', 'expired'].includes(event.state)) return 'bad';
  if (badNews.has(event.type)) return 'bad';
  return plainNews.has(event.type) ? 'plain' : 'good';
}
