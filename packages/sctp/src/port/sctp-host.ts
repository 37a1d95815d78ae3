/** A timer that has been set and not yet expired. */
export interface Timer {
  /** Stops it; does nothing once it has expired. */
  cancel(): void;
}

export type LogLevel = 'error' | 'warn' | 'info' | 'debug';

/** Everything that the stack needs from outside, except packets: a clock, timers, randomness, a keyed hash and a log. */
export interface SctpHost {
  /** Monotonic time in milliseconds from an arbitrary start. */
  nowMs(): number;
  /** Calls back once, not before `delayMs` from now, and never inside this call; 0 means when the present turn of events is over. */
  setTimer(delayMs: number, onExpiry: () => void): Timer;
  /** A uniformly distributed unsigned 32-bit integer, unpredictable to others, for verification tags and TSNs (RFC 9260 section 12.2.4.2). */
  randomUint32(): number;
  /** A message authentication code of 16 to 64 bytes, such as HMAC-SHA-256, which signs state cookies (RFC 9260 section 5.1.3). */
  authenticate(key: Uint8Array, data: Uint8Array): Uint8Array;
  /** `event` is a short fixed phrase; what varies is in `fields`. */
  log(level: LogLevel, event: string, fields?: Readonly<Record<string, unknown>>): void;
}

/** Random bytes, four for each word: a key, or a number that nobody can guess. */
export function randomWords(host: SctpHost, words: number): Uint8Array {
  const bytes = new Uint8Array(4 * words);
  for (let at = 0, word = 0; at < bytes.length; at += 1, word >>>= 8) {
    if (at % 4 === 0) word = host.randomUint32();
    bytes[at] = word;
  }
  return bytes;
}

/** Compares in constant time, so that an attacker cannot measure where they differ. */
export function equalBytes(one: Uint8Array, other: Uint8Array): boolean {
  let difference = one.length ^ other.length;
  for (let index = 0; index < one.length; index += 1) difference |= (one[index] ?? 0) ^ (other[index] ?? 0);
  return difference === 0;
}
