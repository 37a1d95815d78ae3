import { FractalPicture } from '@rserpool/services/fractal';
import { tilesOf } from '../pictures.ts';
import { nameOfElement } from '../scene/cast.ts';
import type { PictureView } from '../view.ts';
import type { Flow, Traffic } from './source.ts';

const keptFlows = 100;

interface GrowingPicture {
  readonly number: number;
  readonly hasEnded: boolean;
  readonly tiles: { readonly picture: FractalPicture; parts: number }[];
}

/** Puts together the parts of pictures that a command sends, and shows each on its way from element to user. */
export class RemotePictures implements Traffic {
  /** By user. */
  readonly pictures = new Map<string, GrowingPicture>();
  #flows: Flow[] = [];

  get nowMs(): number {
    return performance.now();
  }

  messagesSince(timeMs: number): readonly Flow[] {
    return this.#flows.filter(({ atMs }) => atMs >= timeMs);
  }

  add({ user, number, hasEnded, newParts }: PictureView): void {
    const known = this.pictures.get(user);
    const tiles =
      known?.number === number
        ? known.tiles
        : tilesOf(user, number).map((tile) => ({ picture: new FractalPicture(tile), parts: 0 }));
    this.pictures.set(user, { number, hasEnded, tiles });
    for (const { tile: index, elementId, startX, startY, points } of newParts) {
      const tile = tiles[index];
      if (tile === undefined) continue;
      tile.picture.add({ type: 'data', startX, startY, points: Uint32Array.from(points) }, elementId);
      tile.parts++;
      const element = nameOfElement(elementId) ?? '?';
      this.#flows.push({ atMs: this.nowMs, from: element, to: user, element, kind: 'data' });
    }
    this.#flows = this.#flows.slice(-keptFlows);
  }
}
