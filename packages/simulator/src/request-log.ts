/** `open`: the run ended first. `refused`: no server would take it. `failed`: its server died, and it was not repeated. */
export type RequestOutcome = 'completed' | 'failed' | 'refused' | 'open';

/** What became of one request. Times count from when measuring began. */
export interface LoggedRequest {
  readonly arrivalMs: number;
  /** The time that it takes alone on a server of speed 1. */
  readonly sizeMs: number;
  /** Its last one, from 1 in the order of their start; 0 for none. */
  readonly server: number;
  /** NaN while it is open. */
  readonly endMs: number;
  readonly failovers: number;
  readonly outcome: RequestOutcome;
}

const outcomes: readonly RequestOutcome[] = ['completed', 'failed', 'refused', 'open'];
const width = 6;

/** The requests of one run, as plain numbers: millions of objects would take long to pass between threads. */
export class RequestLog {
  readonly #numbers: number[] = [];

  add({ arrivalMs, sizeMs, server, endMs, failovers, outcome }: LoggedRequest): void {
    this.#numbers.push(arrivalMs, sizeMs, server, endMs, failovers, outcomes.indexOf(outcome));
  }

  pack(): Float64Array {
    return Float64Array.from(this.#numbers);
  }
}

/** The requests of {@link RequestLog.pack}, in the order of their arrival. */
export function unpackRequests(packed: Float64Array): LoggedRequest[] {
  return Array.from({ length: packed.length / width }, (_, row) => {
    const at = (column: number): number => packed[row * width + column] ?? NaN;
    const outcome = outcomes[at(5)] ?? 'open';
    return { arrivalMs: at(0), sizeMs: at(1), server: at(2), endMs: at(3), failovers: at(4), outcome };
  }).sort((one, other) => one.arrivalMs - other.arrivalMs);
}
