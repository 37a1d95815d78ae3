import type { Observer } from './observer.ts';
import type { Pool, Site } from './site.ts';

/** Everyday work. It must raise no alert, count no error, and fail no client. */
export interface Routine {
  readonly kind: 'routine';
  readonly pools: readonly Pool[];
  /** Also checks that the operation has happened. */
  operate(site: Site, observer: Observer): Promise<void>;
  /** The series of error counters that the operation is right to move. */
  readonly counts?: RegExp;
}

/** What an operator finds by following the remedy of an alert. */
export interface Clue {
  readonly alert: string;
  /** The host whose log has the clue, `registrars` for both of theirs, or one of the commands `dump` and `top`. */
  readonly source: string;
  /** The text that the remedy says to search for. */
  readonly search: string;
  /** What a line with that text must also show. */
  readonly shows: RegExp;
}

/** Something breaks. In the patterns of summaries and clues, host names stand for their addresses. */
export interface Fault {
  readonly kind: 'fault';
  readonly pools: readonly Pool[];
  /** Runs before Prometheus starts. */
  prepare?(site: Site): Promise<void>;
  cause(site: Site): Promise<void> | void;
  /** All alerts that fire. Each summary must match one of its alert's patterns, and each pattern some summary. */
  readonly alerts: Readonly<Record<string, RegExp | readonly RegExp[]>>;
  /** Alerts that are right, but do not fire in every run. */
  readonly optionalAlerts?: Readonly<Record<string, RegExp>>;
  /** The time after the cause within which the manual promises the alerts. */
  readonly withinSeconds?: number;
  readonly clues: readonly Clue[];
  /** Further checks while the alerts fire. */
  inspect?(site: Site, observer: Observer): Promise<void>;
  /** Does what the troubleshooting page says. */
  remedy(site: Site): Promise<void> | void;
}

export type Row = Routine | Fault;
export type Rows = Readonly<Record<string, Row>>;
