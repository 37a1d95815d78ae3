import type { FractalPicture } from '@rserpool/services/fractal';
import { FractalAlgorithm } from '@rserpool/wire';
import type { FractalParameters } from '@rserpool/wire';
import { userNames } from './scene/cast.ts';

export const columns = 3;
export const rows = 2;
/** Of a tile, in points. */
export const tileWidth = 108;
export const tileHeight = 72;
export const picturePoints = columns * rows * tileWidth * tileHeight;
/** How long a user looks at a complete picture before it asks for the next one. */
const restMs = 1_500;
/** A user begins its picture while the other user's picture is between these shares of complete. */
const beginWindow = { earliest: 0.5, latest: 0.8 };
/** A tile beyond this share can be complete before a visitor's click reaches its server. */
const nearlyCompleteShare = 0.85;
/** How often a resting user checks {@link mayBeginPicture}. */
export const restCheckIntervalMs = 50;

/**
 * Staggers the two users, so that some tile is always in progress and a killed server always has a successor to show. The rule follows the
 * other picture instead of a clock, because each failover delays a picture.
 * @param otherShare how much of the other user's picture has arrived: 1 while that user rests, and undefined if it is off or hangs
 */
export function mayBeginPicture(restedMs: number, otherShare: number | undefined): boolean {
  if (otherShare === undefined) return restedMs >= restMs;
  if (otherShare >= beginWindow.latest) return true;
  return otherShare >= beginWindow.earliest && restedMs >= restMs;
}

/** Whether another server would visibly continue a tile of which this share has arrived. */
export function isMidTile(share: number): boolean {
  return share > 0 && share < nearlyCompleteShare;
}

/** How much of a picture has arrived. It is rounded down, so that only a complete picture has 100. */
export function percentOf(missingPoints: number): number {
  return Math.floor((100 * (picturePoints - missingPoints)) / picturePoints);
}

/** Places worth a look, as the corners of a picture: re, im, re, im. */
const places = [
  [-1.2, -1, 2, 1],
  [0.72, 0.15, 0.8, 0.2],
  [-0.16, 0.62, 0.47, 0.9],
  [1.24, 0, 1.4, 0.1],
] as const;

/** What has arrived of a user's picture. Each tile is a session of its own. */
export interface Picture {
  /** Counts the pictures of its user from 1. */
  readonly number: number;
  /** Its user waits no longer. A server ends each tile with a message of its own, some time after the last points. */
  readonly hasEnded: boolean;
  readonly tiles: readonly {
    readonly picture: FractalPicture;
    /** Messages with points that have arrived. */
    readonly parts: number;
  }[];
}

/** How far a picture is. It stays below 100 until the log and the totals count it as complete. */
export function progressPercent({ tiles, hasEnded }: Picture): number {
  const arrived = tiles.reduce((sum, { picture }) => sum + tileWidth * tileHeight - picture.missingPoints, 0);
  return Math.min(percentOf(picturePoints - arrived), hasEnded ? 100 : 99);
}

/** What a user asks for: the tiles of one of its pictures, row by row. */
export function tilesOf(user: string, number: number): readonly FractalParameters[] {
  const place = userNames.findIndex((other) => other === user) + number - 1;
  const [real, imaginary, real2, imaginary2] = places[place % places.length] ?? places[0];
  const [stepReal, stepImaginary] = [(real2 - real) / columns, (imaginary2 - imaginary) / rows];
  return Array.from({ length: columns * rows }, (_, index) => {
    const [column, row] = [index % columns, Math.floor(index / columns)];
    return {
      width: tileWidth,
      height: tileHeight,
      maxIterations: 400,
      algorithm: FractalAlgorithm.mandelbrot,
      c1Real: real + column * stepReal,
      c1Imaginary: imaginary + row * stepImaginary,
      c2Real: real + (column + 1) * stepReal,
      c2Imaginary: imaginary + (row + 1) * stepImaginary,
      n: 2,
    };
  });
}
