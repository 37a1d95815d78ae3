import type { PoolUser, Session, SessionOptions } from '@rserpool/pool';
import { decodeFractal, encodeFractal, FractalAlgorithm, fractalPpid } from '@rserpool/wire';
import type { FractalData, FractalParameters } from '@rserpool/wire';
import { FractalPicture } from './fractal-picture.ts';
import { fractalPool } from './service.ts';

/** The whole Mandelbrot set. Its elements iterate z^2 - c, so that it lies the other way round than in most books. */
export const mandelbrotSet: FractalParameters = {
  width: 400,
  height: 250,
  maxIterations: 1_000,
  algorithm: FractalAlgorithm.mandelbrot,
  c1Real: -1.2,
  c1Imaginary: -1,
  c2Real: 2,
  c2Imaginary: 1,
  n: 2,
};

export interface FractalClientOptions extends Omit<
  SessionOptions,
  'resend' | 'commits' | 'commitTimeoutMs' | 'from'
> {
  /** Default: {@link fractalPool}. */
  readonly pool?: string;
  /** Is called with the session before the picture begins, for its events. */
  readonly onSession?: (session: Session) => void;
  /** Is called for each message with points. */
  readonly onPoints?: (points: FractalData, elementId: number) => void;
}

/**
 * Lets a pool compute a picture. If an element fails, the next one continues where the last state cookie says.
 * @param options `silenceTimeoutMs` is 5,000 by default: twice the time after which an element of RSPLIB sends something
 * @throws RSerPoolError if no element can be found, or the signal is aborted
 */
export async function computeFractal(
  user: PoolUser,
  parameters: FractalParameters,
  options: FractalClientOptions = {},
): Promise<FractalPicture> {
  const { pool = fractalPool, onSession, onPoints, ...sessionOptions } = options;
  const session = await user.openSession(pool, {
    commits: false,
    resend: false,
    silenceTimeoutMs: 5_000,
    ...sessionOptions,
  });
  session.ignoreLosses();
  const picture = new FractalPicture(parameters);
  const request = encodeFractal({ type: 'parameter', ...parameters });
  const ask = (): void => {
    // Sending fails only if the session has ended, which the loop below reports.
    session.send(request, { payloadProtocolId: fractalPpid }).catch(() => undefined);
  };
  session.on('failover', ({ cookieEchoed }) => {
    if (!cookieEchoed) ask();
    session.awaitReply(true);
  });
  onSession?.(session);
  try {
    ask();
    session.awaitReply(true);
    for await (const { data } of session) {
      const decoded = decodeFractal(data);
      if (!decoded.ok || decoded.message.type === 'parameter') continue;
      if (decoded.message.type === 'end') break;
      const elementId = session.state.element?.elementId ?? 0;
      picture.add(decoded.message, elementId);
      onPoints?.(decoded.message, elementId);
    }
    return picture;
  } finally {
    await session.close();
  }
}
