import type { FractalPicture } from '@rserpool/services/fractal';
import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { columns, progressPercent, rows, tileHeight, tileWidth } from '../pictures.ts';
import type { Picture } from '../pictures.ts';
import { nameOfElement, userNames } from '../scene/cast.ts';
import { channelsOf, colourOf } from './colours.ts';

/** Keeps the place of the second user, which begins later. */
const notBegun: Picture = { number: 1, tiles: [], hasEnded: false };

/** What the users get: the colour says which element computed a point, and a white line where another one continued. */
export function Pictures({ pictures }: { readonly pictures: ReadonlyMap<string, Picture> }): JSX.Element {
  return (
    <section class="pictures" aria-label="Pictures">
      {userNames.map((user) => {
        const picture = pictures.get(user) ?? notBegun;
        return (
          <UserPicture
            key={`${user} ${picture.number} ${picture.tiles.length}`}
            user={user}
            picture={picture}
          />
        );
      })}
      <p>
        Colour and letter show which server painted a part; hatched areas are still to come. At a white line,
        another server continued from a cookie: the progress that the first one had left with the client.
      </p>
    </section>
  );
}

function UserPicture({ user, picture }: { readonly user: string; readonly picture: Picture }): JSX.Element {
  const canvas = useRef<HTMLCanvasElement>(null);
  // By tile, and not by its place: going back in time makes new tiles, which another server may have painted.
  const drawnParts = useRef(new WeakMap<FractalPicture, number>());
  useLayoutEffect(() => {
    const context = canvas.current?.getContext('2d');
    if (context === undefined || context === null) return;
    for (const [index, tile] of picture.tiles.entries()) {
      if (drawnParts.current.get(tile.picture) === tile.parts) continue;
      drawnParts.current.set(tile.picture, tile.parts);
      drawTile(
        context,
        tile.picture,
        (index % columns) * tileWidth,
        Math.floor(index / columns) * tileHeight,
      );
    }
  });
  return (
    <figure>
      <canvas
        ref={canvas}
        width={columns * tileWidth}
        height={rows * tileHeight}
        role="img"
        aria-label={`${user}'s picture ${picture.number}`}
      />
      <figcaption>
        <strong>
          {user}'s picture {picture.number}
        </strong>
        <span>{progressPercent(picture)} %</span>
      </figcaption>
    </figure>
  );
}

function drawTile(
  context: CanvasRenderingContext2D,
  picture: FractalPicture,
  left: number,
  top: number,
): void {
  const { iterations, elements, elementIds, parameters } = picture;
  const names = elementIds.map((id) => nameOfElement(id) ?? '?');
  const colours = names.map((name) => channelsOf(colourOf(name)));
  const image = context.createImageData(tileWidth, tileHeight);
  const letters: (readonly [letter: string, y: number])[] = [];
  let last = 0;
  for (const [index, element] of elements.entries()) {
    const [name, colour] = [names[element - 1], colours[element - 1]];
    if (name === undefined || colour === undefined) continue;
    if (element !== last) letters.push([name, Math.floor(index / tileWidth)]);
    last = element;
    image.data.set(shade(colour, iterations[index] ?? 0, parameters.maxIterations), 4 * index);
  }
  context.putImageData(image, left, top);
  context.font = 'bold 9px sans-serif';
  for (const [index, [letter, y]] of letters.entries()) {
    const lineY = top + y;
    context.fillStyle = '#fff';
    if (index > 0) context.fillRect(left, lineY, tileWidth, 1);
    const letterY = Math.min(lineY + 1, top + tileHeight - 11);
    context.fillStyle = colourOf(letter);
    context.fillRect(left + 1, letterY, 10, 10);
    context.fillStyle = '#fff';
    context.fillText(letter, left + 2.5, letterY + 8.5);
  }
}

/** Points that never leave are nearly black; the others get lighter with their iterations. */
function shade(colour: readonly number[], iterations: number, maxIterations: number): number[] {
  if (iterations >= maxIterations) return [12, 12, 16, 255];
  const light = (iterations % 32) / 32;
  return [...colour.map((channel) => channel * (0.45 + 0.4 * light) + 90 * light), 255];
}
