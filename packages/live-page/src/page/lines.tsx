import type { CSSProperties, JSX, RefObject } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { ComponentView } from '../view.ts';
import { colourOf } from './colours.ts';
import { curveBetween, detourBetween, pathOf, pointOn } from './places.ts';
import type { Flow, Traffic } from './source.ts';

type MapRef = RefObject<HTMLDivElement | null>;

interface LinesProperties {
  readonly map: MapRef;
  readonly components: readonly ComponentView[];
  /** Name of a component: the lines of others are left out, and its own go around the other components. */
  readonly only: string | undefined;
  /** The elements are too many for lines from a registrar: they are marked instead. */
  readonly areCells: boolean;
}

/** Elements with their home registrars, and users with the elements that they have sessions with. */
export function Lines({ map, components, only, areCells }: LinesProperties): JSX.Element {
  const lines: (readonly [from: string, to: string, style: CSSProperties])[] = [];
  const add = (from: string, to: string, style: CSSProperties): void => {
    if (only === undefined) lines.push([from, to, style]);
    else if (only === from || only === to)
      lines.push([from, to, { stroke: 'var(--accent)', strokeWidth: 2 }]);
  };
  for (const { name, home, ageMs, sessions = {} } of components) {
    if (home !== undefined && ageMs === undefined && !(areCells && home === only))
      add(name, home, { stroke: 'var(--muted)' });
    for (const [element, count] of Object.entries(sessions))
      add(element, name, { stroke: colourOf(element), strokeWidth: 1 + 2.5 * count, opacity: 0.45 });
  }
  const svg = useRef<SVGSVGElement>(null);
  useLayoutEffect(() => {
    if (map.current === null || svg.current === null) return;
    for (const [index, [from, to]] of lines.entries()) {
      const path =
        only === undefined
          ? pathOf(curveBetween(map.current, from, to))
          : detourBetween(map.current, from, to);
      svg.current.children[index]?.setAttribute('d', path);
    }
  });
  return (
    <svg ref={svg} aria-hidden="true">
      {lines.map(([from, to, style]) => (
        <path key={`${from} ${to}`} style={style} />
      ))}
    </svg>
  );
}

/** How long a message is shown on its way: much longer than it takes. */
const shownMs = 450;

/** Moving messages: dots, and squares for state cookies. They are redrawn with every frame, and the rest of the page is not. */
export function Marks({ map, log }: { readonly map: MapRef; readonly log: Traffic }): JSX.Element {
  const canvas = useRef<HTMLCanvasElement>(null);
  useLayoutEffect(() => {
    const context = canvas.current?.getContext('2d');
    if (context === undefined || context === null) return undefined;
    if (matchMedia('(prefers-reduced-motion: reduce)').matches) return undefined;
    let frame = 0;
    let drawnMs = -1;
    const draw = (): void => {
      frame = requestAnimationFrame(draw);
      const { clientWidth, clientHeight } = context.canvas;
      const width = Math.round(clientWidth * devicePixelRatio);
      const height = Math.round(clientHeight * devicePixelRatio);
      const isSized = width === context.canvas.width && height === context.canvas.height;
      if (map.current === null || (isSized && log.nowMs === drawnMs)) return;
      drawnMs = log.nowMs;
      if (!isSized) {
        [context.canvas.width, context.canvas.height] = [width, height];
        context.scale(devicePixelRatio, devicePixelRatio);
      }
      context.clearRect(0, 0, clientWidth, clientHeight);
      for (const message of log.messagesSince(log.nowMs - shownMs))
        drawMark(context, map.current, message, (log.nowMs - message.atMs) / shownMs);
    };
    draw();
    return () => cancelAnimationFrame(frame);
  }, [log]);
  return <canvas ref={canvas} aria-hidden="true" />;
}

const registrarMark = { ASAP: '#1773c4', ENRP: '#c4441a' } as const;

function drawMark(
  context: CanvasRenderingContext2D,
  map: HTMLElement,
  { from, to, kind, element }: Flow,
  share: number,
): void {
  const curve = curveBetween(map, from, to);
  if (curve === undefined) return;
  const [x, y] = pointOn(curve, share);
  context.fillStyle = kind === 'ASAP' || kind === 'ENRP' ? registrarMark[kind] : colourOf(element);
  context.beginPath();
  if (kind === 'cookie') context.rect(x - 3.5, y - 3.5, 7, 7);
  else context.arc(x, y, 3, 0, 2 * Math.PI);
  context.fill();
}
