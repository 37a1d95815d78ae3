// What the programs of a row agree on. Each row has a machine of its own, so all ports are fixed.
export const pool = 'victims';
export const host = '127.0.0.1';
/** Where the proxy, the dispatcher or the only gateway listens. A second gateway has the next port. */
export const frontPort = 8000;
/** The input of a request that kills. No log may have it. */
export const poison = 'secret-poison';
/** The answer to any other request. */
export const served = 'served';
/** Long enough that only the count of servers ends a request. */
export const patienceMs = 600_000;

/** How a request has ended. */
export interface Outcome {
  /** {@link served}, the error's code, or the status of the response. */
  readonly result: string;
  readonly message?: string;
  readonly serversLost?: unknown;
}
