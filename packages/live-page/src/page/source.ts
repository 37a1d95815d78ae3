import type { Picture } from '../pictures.ts';
import type { SentMessage } from '../scene/world-log.ts';
import type { Deed, PoolView } from '../view.ts';
import type { Freshness } from './freshness.ts';

/** A message, as the map shows it on its way. */
export type Flow = Pick<SentMessage, 'atMs' | 'from' | 'to' | 'element' | 'kind'>;

/** The latest messages between components. */
export interface Traffic {
  readonly nowMs: number;
  messagesSince(timeMs: number): Iterable<Flow>;
}

/** Gives the page a pool to show: one that runs in the page itself, or one that a command watches. */
export interface Source {
  readonly view: PoolView;
  /** The latest picture of each user, if users paint. */
  readonly pictures: ReadonlyMap<string, Picture> | undefined;
  readonly traffic: Traffic | undefined;
  readonly freshness: Freshness;
  /** What the visitor has done last, or why that was impossible, in whole sentences. */
  readonly lastAction: string | undefined;
  /** When the source began, in milliseconds since 1970. Notes show times of day then, and otherwise seconds since it began. */
  readonly beganAtMs?: number | undefined;
  act(deeds: readonly Deed[]): void;
  /** @param onNews is called when there is something new to draw. @returns how to stop */
  follow(onNews: () => void): () => void;
}
