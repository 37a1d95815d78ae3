import { setImmediate, setTimeout } from 'node:timers/promises';
import type { PoolElement, ServedSession } from '@rserpool/pool';
import { decodeFractal, fractalPpid } from '@rserpool/wire';
import { serveSessions } from '../serve-sessions.ts';
import type { ServiceOptions } from '../serve-sessions.ts';
import { FractalWork, isComputable } from './fractal-work.ts';

/** The pool that RSPLIB's fractal programs use. */
export const fractalPool = 'FractalGeneratorPool';

export interface FractalServiceOptions extends ServiceOptions {
  /** End each session after this many messages with points, to demonstrate a failover. Default: never. */
  readonly failAfterMessages?: number;
  /** Rest for this time after each slice of work, so that people can watch a picture grow. Default: no rest. */
  readonly pauseMs?: number;
}

/**
 * Registers an element that computes fractal pictures. It saves its position in state cookies, so that the next element can continue
 * the picture.
 * @throws RSerPoolError like PoolElement.register
 */
export function serveFractal(options: FractalServiceOptions = {}): Promise<PoolElement> {
  const { failAfterMessages = Infinity, pauseMs, ...serviceOptions } = options;
  return serveSessions({ ...serviceOptions, pool: options.pool ?? fractalPool }, (session) =>
    servePictures(session, { failAfterMessages, pauseMs }, options),
  );
}

interface Pace {
  readonly failAfterMessages: number;
  readonly pauseMs: number | undefined;
}

async function servePictures(
  session: ServedSession,
  pace: Pace,
  { log }: FractalServiceOptions,
): Promise<void> {
  let current: FractalWork | undefined;
  let computing = Promise.resolve();
  // A new request replaces the picture in progress.
  const begin = (work: FractalWork): void => {
    current = work;
    computing = computing.then(() => compute(session, work, () => current === work, pace));
    computing.catch(() => session.abort()); // ends the loop below, and the error is thrown after it
  };
  session.on('state', (state) => {
    const work = FractalWork.resume(state, performance.now());
    if (work === undefined) log?.('warn', 'cookie of another service ignored', { peer: session.peer });
    else begin(work);
  });
  for await (const { data } of session) {
    const decoded = decodeFractal(data);
    if (decoded.ok && decoded.message.type === 'parameter' && isComputable(decoded.message)) {
      begin(new FractalWork({ parameters: decoded.message, currentX: 0, currentY: 0 }, performance.now()));
      continue;
    }
    const error = decoded.ok ? `${decoded.message.type} out of range` : decoded.error.text;
    log?.('warn', 'not a picture that can be computed', { peer: session.peer, error });
    session.abort();
  }
  await computing;
}

async function compute(
  session: ServedSession,
  work: FractalWork,
  isWanted: () => boolean,
  { failAfterMessages, pauseMs }: Pace,
): Promise<void> {
  for (let messages = 0; isWanted() && !session.signal.aborted;) {
    const { message, state, isLast } = work.slice(performance.now());
    const sent = message && session.send(message, { payloadProtocolId: fractalPpid });
    if (state !== undefined) session.saveState(state);
    await sent;
    if (isLast) return;
    if (message !== undefined && ++messages >= failAfterMessages) {
      void session.close();
      return;
    }
    await (pauseMs === undefined ? setImmediate() : setTimeout(pauseMs)); // other sessions and the registrar get their turn
  }
}
