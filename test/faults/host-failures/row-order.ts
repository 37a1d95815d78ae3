// What main.ts and the process of a row tell each other.

export const sweeps = ['conditions', 'calls', 'startup'] as const;
export const transports = ['tcp', 'sctp-udp', 'tls'] as const;

export interface RowOrder {
  readonly sweep: (typeof sweeps)[number];
  readonly row: string;
  /** The conditions, or the kinds of system calls. */
  readonly causes: readonly string[];
  /** The highest n for which the n-th call fails. */
  readonly depth: number;
  /** The build under test. */
  readonly checkout: string;
  /** The bundles of `programs`, which import that build. */
  readonly programs: string;
}

/** Each outcome of a point, and whether it passes. */
export const outcomes = {
  /** The program stayed up, and finished its jobs. */
  recovered: true,
  /** The failure came during startup, and the program exited with a message. */
  'ended at startup': true,
  /** The job made fewer calls than an earlier one, so none failed. It does not count as a point. */
  'not reached': true,
  crashed: false,
  stuck: false,
  /** The condition did not take effect, or the job fails without any. */
  'sweep error': false,
} as const;

export interface Verdict {
  readonly outcome: keyof typeof outcomes;
  /** The reason for a failure, with the end of the log. */
  readonly details?: string;
}

export interface PointReport extends Verdict {
  readonly point: string;
}
