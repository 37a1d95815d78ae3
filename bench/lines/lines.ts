export interface LineQuality {
  readonly roundTripMs: number;
  readonly downMbitPerSecond: number;
  readonly upMbitPerSecond: number;
  /** Packets that would wait for longer are dropped. */
  readonly queueMs: number;
  /** The probability that a packet is lost, together with those that follow it within `burstMs`. */
  readonly loss: number;
  readonly burstMs: number;
  /** The probability that a packet is held back, for up to `reorderingMs`. */
  readonly reordering: number;
  readonly reorderingMs: number;
}

export interface Line {
  readonly quality: LineQuality;
  /** Each workload warms up with this quality, and is measured from the moment at which the line changes. */
  readonly before?: LineQuality;
  /** Endless TCP uploads, which fill the queue. */
  readonly rivalUploads?: number;
}

function quality(roundTripMs: number, changes: Partial<LineQuality> = {}): LineQuality {
  const rates = { downMbitPerSecond: 20, upMbitPerSecond: 20, queueMs: Math.max(100, roundTripMs) };
  return { roundTripMs, ...rates, loss: 0, burstMs: 0, reordering: 0, reorderingMs: 0, ...changes };
}

/** Those that take longest start first. */
export const lines: Readonly<Record<string, Line>> = {
  bufferbloat: { quality: quality(40, { upMbitPerSecond: 2, queueMs: 2_000 }), rivalUploads: 2 },
  'thin uplink': { quality: quality(40, { upMbitPerSecond: 0.5, queueMs: 300 }) },
  '1 % loss': { quality: quality(100, { loss: 0.01 }) },
  '5 % loss': { quality: quality(40, { loss: 0.05 }) },
  'burst loss': { quality: quality(40, { loss: 0.005, burstMs: 10 }) },
  'heavy reordering': { quality: quality(300, { reordering: 1, reorderingMs: 10 }) },
  'light reordering': { quality: quality(100, { reordering: 0.01, reorderingMs: 10 }) },
  'rise from 40 ms to 1.2 s': { before: quality(40), quality: quality(1_200) },
  'rise from 40 to 400 ms': { before: quality(40), quality: quality(400) },
  'fall from 400 to 40 ms': { before: quality(400), quality: quality(40) },
  '1.2 s': { quality: quality(1_200) },
  '300 ms, queue of 20 ms': { quality: quality(300, { queueMs: 20 }) },
  '300 ms': { quality: quality(300) },
  '100 ms': { quality: quality(100) },
  '20 ms': { quality: quality(20) },
};
