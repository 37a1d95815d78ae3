import { nameOf } from '@rserpool/live-page/cast';
import type { PoolEvent } from '@rserpool/live-page/events';
import { type Pause, PauseMeter } from '@rserpool/live-page/pause-meter';
import { isMidTile, percentOf, picturePoints, tilesOf } from '@rserpool/live-page/pictures';
import type { PicturePart } from '@rserpool/live-page/view';
import { FractalPicture } from '@rserpool/services/fractal';
import * as z from 'zod';
import type { DemoEvent } from './demo-process.ts';
import { pingCounts } from './demo-result.ts';
import { PingRecord } from './ping-record.ts';

const ofElement = z.object({ elementId: z.number() });
const answer = ofElement.extend({ roundTripTimeMs: z.number() });
const failover = z.object({
  fromElementId: z.number(),
  toElementId: z.number(),
  reason: z.string(),
  durationMs: z.number(),
});
const failure = z.object({ code: z.string() });
const ofPicture = z.object({ number: z.number() });
const ofTile = z.object({ tile: z.number() });
const tileServer = ofTile.extend({ elementId: z.number().optional() });
const part = ofElement.extend({
  tile: z.number(),
  startX: z.number(),
  startY: z.number(),
  points: z.array(z.number()),
});

/** A user's pings, or a tile of its picture by number. */
type SessionName = 'pings' | number;

interface FollowedSession {
  /** Undefined while it looks for another element. */
  elementId: number | undefined;
  readonly meter: PauseMeter;
}

/** Follows the sessions and the pictures of one user, over all of its processes. */
export class UserRecord {
  readonly pings = new PingRecord();
  /** Messages with points, complete pictures, and points that it has waited for in vain. */
  readonly pictures = { parts: 0, complete: 0, missingPoints: 0 };
  /** 0 before its first one. */
  pictureNumber = 0;
  /** Of that picture, in the order in which they came. */
  parts: PicturePart[] = [];
  /** When its last picture ended: -Infinity before the first one of its process, and undefined while it paints. */
  restingSinceMs: number | undefined = -Infinity;
  /** Of that picture. */
  #tiles: readonly FractalPicture[] = [];
  readonly #sessions = new Map<SessionName, FollowedSession>();
  /** Of the pauses that are over. */
  #longestPauseMs = 0;
  readonly #name: string;
  readonly #nowMs: () => number;

  constructor(name: string, nowMs: () => number) {
    this.#name = name;
    this.#nowMs = nowMs;
  }

  /** The element of each session that has one. */
  get elementIds(): readonly number[] {
    return [...this.#sessions.values()].flatMap(({ elementId }) => elementId ?? []);
  }

  get pingedElementId(): number | undefined {
    return this.#sessions.get('pings')?.elementId;
  }

  /** The longest pause that it has felt, or is feeling now. */
  get longestPauseMs(): number {
    const running = Array.from(this.#sessions.values(), ({ meter }) => meter.runningPauseMs(this.#nowMs()));
    return Math.max(this.#longestPauseMs, ...running);
  }

  /** How much of its picture has arrived; 1 while it rests. */
  get share(): number {
    return this.restingSinceMs === undefined ? 1 - this.#missingPoints / picturePoints : 1;
  }

  get #missingPoints(): number {
    return this.#tiles.reduce((sum, { missingPoints }) => sum + missingPoints, 0);
  }

  /** Whether this element is in the middle of one of its tiles. */
  isMidTileAt(elementId: number): boolean {
    return this.#tiles.some(
      ({ missingPoints, iterations }, tile) =>
        isMidTile(1 - missingPoints / iterations.length) &&
        this.#sessions.get(tile)?.meter.answeringElementId === elementId,
    );
  }

  /** Its process has ended, and all of its reports have been read. @returns what is lost with it */
  onGone(): readonly PoolEvent[] {
    const events: PoolEvent[] = [];
    const count = this.pings.onProcessEnd();
    if (count > 0) events.push({ type: 'pings-lost', count });
    const missingPoints = this.#missingPoints;
    if (this.restingSinceMs === undefined && missingPoints === 0) events.push(this.#endPicture());
    else if (this.restingSinceMs === undefined) {
      this.pictures.missingPoints += missingPoints;
      const percent = percentOf(missingPoints);
      events.push({ type: 'picture-lost', number: this.pictureNumber, percent, missingPoints });
    }
    this.restingSinceMs = -Infinity;
    for (const session of this.#sessions.keys()) this.#endSession(session);
    return events;
  }

  /** @returns what people should learn of it */
  onReport(report: DemoEvent): PoolEvent | undefined {
    switch (report.event) {
      case 'open': {
        const { elementId } = ofElement.parse(report);
        this.#setElement('pings', elementId);
        return { type: 'session', element: nameOf(elementId) };
      }
      case 'pings':
        this.pings.onCounts(pingCounts.parse(report));
        return undefined;
      case 'answer':
        this.pings.onCounts(pingCounts.parse(report));
        return this.#onAnswer(answer.parse(report));
      case 'disconnect':
        this.#setElement('pings', undefined);
        return undefined;
      case 'failover': {
        const change = failover.parse(report);
        this.pings.failovers.push(change);
        this.#setElement('pings', change.toElementId);
        return undefined;
      }
      case 'failure':
        this.pings.error = failure.parse(report).code;
        return undefined;
      default:
        return this.#onPainterReport(report);
    }
  }

  #onPainterReport(report: DemoEvent): PoolEvent | undefined {
    switch (report.event) {
      case 'picture-begun':
        this.pictureNumber = ofPicture.parse(report).number;
        this.parts = [];
        this.#tiles = tilesOf(this.#name, this.pictureNumber).map((tile) => new FractalPicture(tile));
        this.restingSinceMs = undefined;
        return undefined;
      case 'tile': {
        const { tile, elementId } = tileServer.parse(report);
        this.#setElement(tile, elementId);
        return undefined;
      }
      case 'tile-ended':
        this.#endSession(ofTile.parse(report).tile);
        return undefined;
      case 'part':
        return this.#onPart(part.parse(report));
      case 'picture-ended':
        return this.#endPicture();
      case 'picture-cancelled':
        return this.#missingPoints === 0 ? this.#endPicture() : this.#cancelPicture();
      default:
        return undefined;
    }
  }

  #endPicture(): PoolEvent {
    const missingPoints = this.#missingPoints;
    this.restingSinceMs = this.#nowMs();
    if (missingPoints === 0) this.pictures.complete++;
    this.pictures.missingPoints += missingPoints;
    return { type: 'picture', number: this.pictureNumber, missingPoints };
  }

  #cancelPicture(): PoolEvent {
    this.restingSinceMs = this.#nowMs();
    return { type: 'picture-cancelled', number: this.pictureNumber, percent: percentOf(this.#missingPoints) };
  }

  #onAnswer({ elementId, roundTripTimeMs }: z.infer<typeof answer>): PoolEvent | undefined {
    this.pings.onRoundTrip(roundTripTimeMs);
    const pause = this.#hear('pings', elementId);
    if (pause === undefined) return undefined;
    const tookMs = this.pings.failovers.at(-1)?.durationMs ?? 0;
    return {
      type: 'moved',
      from: nameOf(pause.fromElementId),
      to: nameOf(elementId),
      tookMs,
      pauseMs: pause.pauseMs,
    };
  }

  #onPart(part: PicturePart): PoolEvent | undefined {
    const { tile, elementId, startX, startY, points } = part;
    this.parts.push(part);
    this.#tiles[tile]?.add({ type: 'data', startX, startY, points: Uint32Array.from(points) }, elementId);
    this.pictures.parts++;
    const pause = this.#hear(tile, elementId);
    if (pause === undefined) return undefined;
    return {
      type: 'part-moved',
      part: tile + 1,
      from: nameOf(pause.fromElementId),
      to: nameOf(elementId),
      pauseMs: pause.pauseMs,
    };
  }

  #setElement(name: SessionName, elementId: number | undefined): void {
    const session = this.#sessions.get(name);
    if (session === undefined) {
      this.#sessions.set(name, { elementId, meter: new PauseMeter() });
      return;
    }
    session.elementId = elementId;
    if (elementId === undefined) session.meter.onDisconnect();
    else session.meter.onReconnect();
  }

  #hear(name: SessionName, elementId: number): Pause | undefined {
    const pause = this.#sessions.get(name)?.meter.onAnswer(elementId, this.#nowMs());
    this.#longestPauseMs = Math.max(this.#longestPauseMs, pause?.pauseMs ?? 0);
    return pause;
  }

  /** A pause that no server has ended counts too. */
  #endSession(name: SessionName): void {
    const pauseMs = this.#sessions.get(name)?.meter.runningPauseMs(this.#nowMs()) ?? 0;
    this.#longestPauseMs = Math.max(this.#longestPauseMs, pauseMs);
    this.#sessions.delete(name);
  }
}
