/** In pixels of the map. The browser places the components; this asks where, when a line or a mark needs it. */
export interface Curve {
  readonly x1: number;
  readonly y1: number;
  readonly x2: number;
  readonly y2: number;
}

/** From the lower edge of the upper component to the upper edge of the lower one; side by side in a row. */
export function curveBetween(map: HTMLElement, from: string, to: string): Curve | undefined {
  const components = map.getElementsByTagName('button');
  const [start, end] = [components.namedItem(from), components.namedItem(to)];
  if (start === null || end === null) return undefined;
  const edge = (box: HTMLElement, other: HTMLElement): number => {
    if (box.offsetTop === other.offsetTop) return box.offsetTop + box.offsetHeight / 2;
    return box.offsetTop < other.offsetTop ? box.offsetTop + box.offsetHeight : box.offsetTop;
  };
  return {
    x1: start.offsetLeft + start.offsetWidth / 2,
    y1: edge(start, end),
    x2: end.offsetLeft + end.offsetWidth / 2,
    y2: edge(end, start),
  };
}

export function pathOf(curve: Curve | undefined): string {
  if (curve === undefined) return '';
  const { x1, y1, x2, y2 } = curve;
  const middle = (y1 + y2) / 2;
  return `M${x1} ${y1}C${x1} ${middle} ${x2} ${middle} ${x2} ${y2}`;
}

/** Between the right edge of the map and a detour, in pixels. The panel's padding has room for it. */
const detourMargin = 6;

/**
 * A path around the other components, for rows that take several lines. It leaves each end downwards, and follows the gap below it to the
 * right margin.
 */
export function detourBetween(map: HTMLElement, from: string, to: string): string {
  const components = map.getElementsByTagName('button');
  const halves = [components.namedItem(from), components.namedItem(to)].map((box) => {
    if (box === null) return undefined;
    const gap = Number.parseFloat(getComputedStyle(box.parentElement ?? box).rowGap);
    const bottom = box.offsetTop + box.offsetHeight;
    return { x: box.offsetLeft + box.offsetWidth / 2, bottom, gapY: bottom + gap / 2 };
  });
  const [start, end] = halves;
  if (start === undefined || end === undefined) return '';
  const marginX = map.offsetWidth + detourMargin;
  return `M${start.x} ${start.bottom}V${start.gapY}H${marginX}V${end.gapY}H${end.x}V${end.bottom}`;
}

/** A point of the curve. @param share of the way, from 0 to 1 */
export function pointOn({ x1, y1, x2, y2 }: Curve, share: number): readonly [x: number, y: number] {
  const rest = 1 - share;
  const ends = rest ** 2 * (rest + 3 * share);
  return [x1 * ends + x2 * (1 - ends), y1 * rest ** 3 + ((y1 + y2) / 2) * 3 * rest * share + y2 * share ** 3];
}

/** Whether the components of one kind take several lines. */
export function hasWrappedRow(map: HTMLElement): boolean {
  return [...map.querySelectorAll('.row')].some((row) => {
    const boxes = [...row.getElementsByTagName('button')];
    const highestBottom = Math.min(...boxes.map((box) => box.offsetTop + box.offsetHeight));
    return boxes.some((box) => box.offsetTop >= highestBottom);
  });
}

/** The component that an arrow key leads to: the next one in its row, or the nearest one in the next row. */
export function neighbour(map: HTMLElement, name: string, key: string): HTMLElement | undefined {
  const components = [...map.getElementsByTagName('button')];
  const index = components.findIndex((component) => component.name === name);
  const from = components[index];
  if (from === undefined) return components[0]; // the filter has hidden it
  if (key === 'ArrowRight') return components[(index + 1) % components.length];
  if (key === 'ArrowLeft') return components.at(index - 1);
  const middle = from.offsetLeft + from.offsetWidth / 2;
  const way = key === 'ArrowDown' ? 1 : -1;
  let nearest: HTMLElement | undefined;
  let least = Infinity;
  for (const component of components) {
    const down = way * (component.offsetTop - from.offsetTop);
    const aside = Math.abs(component.offsetLeft + component.offsetWidth / 2 - middle);
    // A row further away is worse than any place in the next row.
    const distance = down * map.offsetWidth + aside;
    if (down <= 0 || distance >= least) continue;
    [nearest, least] = [component, distance];
  }
  return nearest;
}
