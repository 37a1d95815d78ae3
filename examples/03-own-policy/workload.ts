// The servers and the requests, for both the simulation and the real run.
import { createHash } from 'node:crypto';

/** Each server works on one request at a time, and queues the others. */
export const speeds = [4, 4, 1, 1, 1];
export const durationMs = 45_000;

const utilization = 0.35;
const meanSizeMs = 1_600;
const totalSpeed = speeds.reduce((sum, speed) => sum + speed);
const count = Math.round((utilization * totalSpeed * durationMs) / meanSizeMs);

/** Requests arrive at random times. A size is the time that a request takes at speed 1. */
export const requests = Array.from({ length: count }, (_, index) => ({
  arrivalMs: Math.round(durationMs * random(`arrival ${index}`)),
  sizeMs: Math.round(meanSizeMs * (0.75 + random(`size ${index}`) / 2)),
}));

/** From 0 to 1, and the same in every run. */
function random(seed: string): number {
  return createHash('sha256').update(seed).digest().readUInt32BE() / 2 ** 32;
}
