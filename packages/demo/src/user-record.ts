import { nameOf } from '@rserpool/live-page/cast';
import type { PoolEvent } from '@rserpool/live-page/events';
import { columns, isMidTile, rows, tileHeight, tileWidth } from '@rserpool/live-page/pictures';
import type { PicturePart } from '@rserpool/live-page/view';
import * as z from 'zod';
import type { DemoEvent } from './demo-process.ts';

const ofElement = z.object({ elementId: z.number() });
const answer = ofElement.extend({ messageNumber: z.coerce.number() });
const failover = z.object({ fromElementId: z.number(), toElementId: z.number(), durationMs: z.number() });
const ofPicture = z.object({ number: z.number() });
const picture = ofPicture.extend({ missingPoints: z.number() });
const tile = z.object({ tile: z.number(), elementId: z.number().optional() });
const part = ofElement.extend({
  tile: z.number(),
  startX: z.number(),
  startY: z.number(),
  points: z.array(z.number()),
});

/** What the users of a demo have got from the pool, all together. */
export class UserTotals {
  answers = 0;
  lost = 0;
  parts = 0;
  pictures = 0;
  missingPoints = 0;
  longestPauseMs = 0;
}

/** A user's pings, or a tile of its picture by number. */
type SessionName = 'pings' | number;

/** Follows the sessions and the picture of one user. */
export class UserRecord {
  /** The element that serves each session now. */
  readonly sessions = new Map<SessionName, number>();
  /** 0 before its first one. */
  pictureNumber = 0;
  /** Of that picture, in the order in which they came. */
  parts: PicturePart[] = [];
  /** When its last picture was complete: -Infinity before the first one of its process, and undefined while it paints. */
  restingSinceMs: number | undefined = -Infinity;
  /** How much of each tile of that picture has arrived, from 0 to 1. */
  readonly #tileShares = new Map<number, number>();
  readonly #totals: UserTotals;
  /** The latest message of each session. */
  readonly #heard = new Map<SessionName, { readonly elementId: number; readonly atMs: number }>();
  /** Of the latest answer. They come in order, so a gap means lost ones. */
  #messageNumber = 0;

  constructor(totals: UserTotals) {
    this.#totals = totals;
  }

  /** How much of its picture has arrived; 1 while it rests. */
  get share(): number {
    if (this.restingSinceMs !== undefined) return 1;
    return [...this.#tileShares.values()].reduce((sum, share) => sum + share, 0) / (columns * rows);
  }

  /** Whether this element is in the middle of one of its tiles. */
  isMidTileAt(elementId: number): boolean {
    return [...this.#tileShares].some(
      ([tile, share]) =>
        isMidTile(share) &&
        this.sessions.get(tile) === elementId &&
        this.#heard.get(tile)?.elementId === elementId,
    );
  }

  /** Its process has ended. */
  onGone(): void {
    this.restingSinceMs = -Infinity;
    this.sessions.clear();
    this.#heard.clear();
    this.#messageNumber = 0;
  }

  /** A user that was stopped itself has felt no pause of the pool. */
  onWake(): void {
    this.#heard.clear();
  }

  /** @returns what people should learn of it */
  onReport(event: DemoEvent): PoolEvent | undefined {
    switch (event.event) {
      case 'open': {
        const { elementId } = ofElement.parse(event);
        this.sessions.set('pings', elementId);
        return { type: 'session', element: nameOf(elementId) };
      }
      case 'answer':
        this.#onAnswer(answer.parse(event));
        return undefined;
      case 'disconnect':
        this.sessions.delete('pings');
        return undefined;
      case 'failover': {
        const { fromElementId, toElementId, durationMs } = failover.parse(event);
        this.sessions.set('pings', toElementId);
        return { type: 'moved', from: nameOf(fromElementId), to: nameOf(toElementId), tookMs: durationMs };
      }
      case 'picture-begun':
        for (const { tile } of this.parts) this.#heard.delete(tile);
        this.pictureNumber = ofPicture.parse(event).number;
        this.parts = [];
        this.#tileShares.clear();
        this.restingSinceMs = undefined;
        return undefined;
      case 'tile': {
        const { tile: number, elementId } = tile.parse(event);
        if (elementId === undefined) this.sessions.delete(number);
        else this.sessions.set(number, elementId);
        return undefined;
      }
      case 'part':
        return this.#onPart(part.parse(event));
      case 'picture': {
        const { number, missingPoints } = picture.parse(event);
        this.restingSinceMs = performance.now();
        this.#totals.pictures++;
        this.#totals.missingPoints += missingPoints;
        return { type: 'picture', number, missingPoints };
      }
      default:
        return undefined;
    }
  }

  #onAnswer({ elementId, messageNumber }: z.infer<typeof answer>): void {
    this.#hear('pings', elementId);
    this.#totals.answers++;
    this.#totals.lost += Math.max(messageNumber - this.#messageNumber, 0) - 1;
    this.#messageNumber = Math.max(this.#messageNumber, messageNumber);
  }

  #onPart(part: PicturePart): PoolEvent | undefined {
    this.parts.push(part);
    const endPoint = part.startY * tileWidth + part.startX + part.points.length;
    this.#tileShares.set(part.tile, endPoint / (tileWidth * tileHeight));
    this.#totals.parts++;
    const change = this.#hear(part.tile, part.elementId);
    if (change === undefined) return undefined;
    return { type: 'part-moved', part: part.tile + 1, to: nameOf(part.elementId), ...change };
  }

  /** @returns the previous element and the time since its last message, if this is another one */
  #hear(session: SessionName, elementId: number): { from: string; pauseMs: number } | undefined {
    const atMs = performance.now();
    const latest = this.#heard.get(session);
    this.#heard.set(session, { elementId, atMs });
    if (latest === undefined || latest.elementId === elementId) return undefined;
    const pauseMs = Math.round(atMs - latest.atMs);
    this.#totals.longestPauseMs = Math.max(this.#totals.longestPauseMs, pauseMs);
    return { from: nameOf(latest.elementId), pauseMs };
  }
}
