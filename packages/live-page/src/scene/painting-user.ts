import type { FailoverCompleted, Message, SessionEngine, SessionHandler } from '@rserpool/pool-engine';
import { FractalPicture } from '@rserpool/services/fractal';
import { decodeFractal, encodeFractal, fractalPpid } from '@rserpool/wire';
import type { FractalParameters } from '@rserpool/wire';
import type { UserProcess } from '@rserpool/virtual-network';
import { type Pause, PauseMeter } from '../pause-meter.ts';

export const fractalPool = 'FractalGeneratorPool';
/** How soon a session leaves an element that hangs. */
const sessionOptions = {
  resend: false,
  silenceTimeoutMs: 1_200,
  connectTimeoutMs: 800,
  avoidFailedElementMs: 4_000,
};

/** What a tile tells: parts come, and another element continues after a pause, as the user feels it. */
export interface TileEvents {
  onPart(elementId: number): void;
  onMoved(pause: Pause, toElementId: number): void;
  onComplete(): void;
}

/** A tile of a user's picture: one session, as in RSPLIB's fractalpooluser. */
export class Tile implements SessionHandler {
  readonly picture: FractalPicture;
  /** Messages with points that have arrived. */
  parts = 0;
  readonly #user: UserProcess;
  readonly #events: TileEvents;
  readonly #session: SessionEngine;
  /** Until the tile is complete. */
  #meter: PauseMeter | undefined = new PauseMeter();

  /** @param startMs until it asks, so that the load of the elements is known when the next tile does */
  constructor(user: UserProcess, parameters: FractalParameters, startMs: number, events: TileEvents) {
    this.picture = new FractalPicture(parameters);
    this.#user = user;
    this.#events = events;
    this.#session = user.newSession(fractalPool, sessionOptions, this);
    user.host.setTimer(startMs, () => this.#session.open());
  }

  /** The element that the session is connected to. */
  get elementId(): number | undefined {
    return this.#session.state.element?.elementId;
  }

  /** How much of the tile has arrived, from 0 to 1. */
  get share(): number {
    return 1 - this.picture.missingPoints / this.picture.iterations.length;
  }

  /** The element that has sent the latest part, unless the session has lost it. */
  get painterId(): number | undefined {
    return this.#meter?.answeringElementId;
  }

  /** How long the session has stood still since it lost its element; 0 if it has not. */
  get runningPauseMs(): number {
    return this.#meter?.runningPauseMs(this.#user.host.nowMs()) ?? 0;
  }

  onOpen(): void {
    this.#ask();
  }

  onMessage({ data }: Message): void {
    const decoded = decodeFractal(data);
    if (!decoded.ok || decoded.message.type === 'parameter') return;
    if (decoded.message.type === 'end') {
      this.#meter = undefined;
      this.#session.close();
      this.#events.onComplete();
      return;
    }
    const elementId = this.elementId ?? 0;
    const pause = this.#meter?.onAnswer(elementId, this.#user.host.nowMs());
    if (pause !== undefined) this.#events.onMoved(pause, elementId);
    this.picture.add(decoded.message, elementId);
    this.parts++;
    this.#events.onPart(elementId);
  }

  onFailover(): void {
    this.#meter?.onDisconnect();
  }

  onResumed({ cookieEchoed }: FailoverCompleted): void {
    this.#meter?.onReconnect();
    if (cookieEchoed) this.#session.awaitReply(true);
    else this.#ask();
  }

  onCookie(): void {
    // It is shown when it is sent.
  }

  onCookieRejected(): void {
    // Cookies of this service have 76 bytes.
  }

  onWritable(): void {
    // A user sends one message.
  }

  onClosed(): void {
    // Without a deadline, a session ends only when its picture is complete.
  }

  #ask(): void {
    const data = encodeFractal({ type: 'parameter', ...this.picture.parameters });
    this.#session.send({ payloadProtocolId: fractalPpid, streamId: 0, data });
    this.#session.awaitReply(true);
  }
}
