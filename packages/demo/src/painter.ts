import { once } from 'node:events';
import { setTimeout } from 'node:timers/promises';
import type { PoolUser } from '@rserpool/pool';
import { computeFractal } from '@rserpool/services';
import { tilesOf } from '@rserpool/live-page/pictures';
import type { FractalParameters } from '@rserpool/wire';

/** Between the starts of two tiles, so that the load of the elements is known when the next one asks. */
const staggerMs = 100;
/** How soon a session leaves an element that hangs. */
const sessionOptions = { silenceTimeoutMs: 1_500, connectTimeoutMs: 1_500, deadlineMs: Infinity };

export interface PainterOptions {
  readonly user: PoolUser;
  readonly name: string;
  readonly firstPicture: number;
  readonly report: (event: string, fields: object) => void;
  readonly signal: AbortSignal;
}

/** Asks the pool for one picture after the other, until the signal fires. The demo says when each begins: see stagger-users.ts. */
export async function paint(options: PainterOptions): Promise<void> {
  const { name, report, signal } = options;
  for (let number = options.firstPicture; await mayBegin(signal); number++) {
    report('picture-begun', { number });
    await Promise.all(tilesOf(name, number).map((parameters, tile) => paintTile(tile, parameters, options)));
    report(signal.aborted ? 'picture-cancelled' : 'picture-ended', {});
  }
}

/** Waits for the demo's word. @returns false if the signal fires first */
function mayBegin(signal: AbortSignal): Promise<boolean> {
  // oxlint-disable-next-line typescript/no-unsafe-class-instance-assignment -- Node's types declare this emitter as an interface
  return once(process, 'SIGALRM', { signal }).then(
    () => true,
    () => false,
  );
}

async function paintTile(
  tile: number,
  parameters: FractalParameters,
  { user, report, signal }: PainterOptions,
): Promise<void> {
  // Points of an element can still be read after the session has lost it.
  let elementId: number | undefined;
  try {
    await setTimeout(tile * staggerMs, undefined, { signal });
    await computeFractal(user, parameters, {
      ...sessionOptions,
      signal,
      onSession: (session) => {
        const reportElement = (): void => {
          elementId = session.state.element?.elementId ?? elementId;
          report('tile', { tile, elementId: session.state.element?.elementId });
        };
        reportElement();
        session.on('disconnect', () => report('tile', { tile }));
        session.on('failover', reportElement);
      },
      onPoints: ({ startX, startY, points }) =>
        report('part', { tile, elementId: elementId ?? 0, startX, startY, points }),
    });
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  report('tile-ended', { tile });
}
