// An HTTP server that waits where a real one would compute, so that the machine's other work hardly matters. It shares no code with the simulator.
import { createServer, type Server, type ServerResponse } from 'node:http';

/** Four workers with a queue, or four processors that all requests share. */
export type Model = 'workers:4' | 'shared:4';
const width = 4;

/** `GET /120` is 120 ms of work at the speed 1. */
export class WaitingServer {
  readonly http: Server;
  readonly #model: Model;
  readonly #speed: number;
  #jobs: { leftMs: number; readonly response: ServerResponse }[] = [];
  #sinceMs = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(model: Model, speed: number) {
    this.#model = model;
    this.#speed = speed;
    this.http = createServer((request, response) => {
      this.#advance();
      this.#jobs.push({ leftMs: Number(request.url?.slice(1)), response });
      this.#advance();
    });
  }

  get requests(): number {
    return this.#jobs.length;
  }

  /** Catches up with the clock, job by job, so that a late timer delays an answer but costs no capacity. */
  #advance(): void {
    const nowMs = performance.now();
    const nextMs = (): number => Math.min(...this.#working().map(({ leftMs }) => leftMs / this.#pace()));
    for (let restMs = nowMs - this.#sinceMs; restMs > 0;) {
      const stepMs = Math.min(restMs, nextMs());
      for (const job of this.#working()) job.leftMs -= stepMs * this.#pace();
      restMs -= stepMs;
      for (const { leftMs, response } of this.#jobs) if (leftMs < 1e-6) response.end();
      this.#jobs = this.#jobs.filter(({ leftMs }) => leftMs >= 1e-6);
    }
    this.#sinceMs = nowMs;
    clearTimeout(this.#timer);
    if (this.#jobs.length > 0) this.#timer = setTimeout(() => this.#advance(), nextMs());
  }

  #working(): { leftMs: number }[] {
    return this.#model === 'workers:4' ? this.#jobs.slice(0, width) : this.#jobs;
  }

  #pace(): number {
    return this.#speed * Math.min(1, width / this.#working().length);
  }
}
