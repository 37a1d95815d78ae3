import { ServedSession } from '@rserpool/pool-engine';
import type { Association, Message, ServedSessionHandler } from '@rserpool/pool-engine';
import { FractalWork } from '@rserpool/services/fractal';
import { decodeFractal, fractalPpid } from '@rserpool/wire';
import type { ElementService, ServiceContext } from '@rserpool/virtual-network';

/** Time for a part of a picture when an element has one session. Sessions share the element, as they share a processor. */
const partMs = 110;
/** More sessions slow an element no further. Its parts must come within the users' silence timeout (painting-user.ts), or it seems to hang. */
const maxSlowdown = 6;

/** The fractal service in virtual time: the same work as `rserpool serve fractal`, at the speed of a slow machine. */
export class FractalElements implements ElementService {
  readonly #context: ServiceContext;
  readonly #sessions = new Set<FractalSession>();

  constructor(context: ServiceContext) {
    this.#context = context;
  }

  get sessionCount(): number {
    return this.#sessions.size;
  }

  accept(association: Association): ServedSession {
    const { host, poolHandle, seal, onSessions, accepts } = this.#context;
    return new ServedSession(association, { host, poolHandle, seal }, (session) => {
      const served = new FractalSession(session, this.#nextPartMs, this.#context, () => {
        this.#sessions.delete(served);
        onSessions(this.#sessions.size);
      });
      if (!accepts()) session.reject();
      this.#sessions.add(served);
      onSessions(this.#sessions.size);
      return served;
    });
  }

  handOverAll(): void {
    for (const session of this.#sessions) session.handOver();
  }

  readonly #nextPartMs = (): number =>
    partMs * Math.min(this.#sessions.size, maxSlowdown) * this.#context.random.nextBetween(0.7, 1.3);
}

class FractalSession implements ServedSessionHandler {
  readonly #session: ServedSession;
  readonly #nextPartMs: () => number;
  readonly #context: ServiceContext;
  readonly #onEnd: () => void;
  #work: FractalWork | undefined;
  #isBusy = false;

  constructor(session: ServedSession, nextPartMs: () => number, context: ServiceContext, onEnd: () => void) {
    this.#session = session;
    this.#nextPartMs = nextPartMs;
    this.#context = context;
    this.#onEnd = onEnd;
  }

  /** The user has the state already, so the next element continues from there. */
  handOver(): void {
    this.#session.close();
  }

  onState(state: Uint8Array): void {
    this.#begin(FractalWork.resume(state, this.#context.host.nowMs()));
  }

  onMessage({ data }: Message): void {
    const decoded = decodeFractal(data);
    if (!decoded.ok || decoded.message.type !== 'parameter') return;
    const start = { parameters: decoded.message, currentX: 0, currentY: 0 };
    this.#begin(new FractalWork(start, this.#context.host.nowMs()));
  }

  onWritable(): void {
    // A part every few milliseconds never fills the queue.
  }

  onDown(): void {
    this.#work = undefined;
    this.#onEnd();
  }

  #begin(work: FractalWork | undefined): void {
    this.#work = work;
    if (!this.#isBusy) this.#continue();
  }

  #continue(): void {
    this.#isBusy = this.#work !== undefined;
    if (this.#isBusy) this.#context.host.setTimer(this.#nextPartMs(), () => this.#compute());
  }

  #compute(): void {
    const slice = this.#work?.slice(this.#context.host.nowMs());
    if (slice?.message !== undefined)
      this.#session.send({ payloadProtocolId: fractalPpid, streamId: 0, data: slice.message });
    if (slice?.state !== undefined) this.#session.sendCookie(slice.state);
    if (slice?.isLast === true) this.#work = undefined;
    this.#continue();
  }
}
