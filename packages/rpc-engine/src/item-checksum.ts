import { streamWindow } from './call-messages.ts';
import type { CallHead } from './call-messages.ts';
import { canonicalForm, isBulk } from './values.ts';
import type { EncodedValue } from './values.ts';

/**
 * How large binary items are hashed. `words` is much faster. All other items are hashed alike, and so are those of the first
 * credit window.
 */
export type ChecksumAlgorithm = 'bytes' | 'words';

/** Ends the text of a checksum once it differs from what `bytes` would give. */
const wordsTag = '-w';

export function hasWordsTag(checksum: string | undefined): boolean {
  return checksum?.endsWith(wordsTag) === true;
}

/**
 * The algorithm of one run of a stream, which client and server derive from the same head. Peers of 1.0.0 derive it in the same way, so
 * the streams of sessions and of browser clients keep `bytes`.
 */
export function checksumAlgorithmOf(head: CallHead): ChecksumAlgorithm {
  if (head.session !== undefined || head.page !== undefined) return 'bytes';
  return head.received === 0 || hasWordsTag(head.checksum) ? 'words' : 'bytes';
}

/** Tells whether two runs of a stream have yielded the same items. It has 64 bits, and guards against accidents, not against peers. */
export class ItemChecksum {
  readonly algorithm: ChecksumAlgorithm;
  count: number;
  #high: number;
  #low: number;
  #tag: typeof wordsTag | '';

  /** With `count` and `text`, it resumes after the items of another run. */
  constructor(algorithm: ChecksumAlgorithm, count = 0, text?: string) {
    const [high = 1, low = 1] = text?.split('-', 2).map((part) => Number.parseInt(part, 16)) ?? [];
    this.algorithm = algorithm;
    this.count = count;
    this.#high = high;
    this.#low = low;
    this.#tag = algorithm === 'words' && hasWordsTag(text) ? wordsTag : '';
  }

  get text(): string {
    return `${(this.#high >>> 0).toString(16)}-${(this.#low >>> 0).toString(16)}${this.#tag}`;
  }

  add(item: EncodedValue): void {
    const form = canonicalForm(item) ?? '';
    this.count++;
    this.#mix(typeof form === 'string' ? form.length : ~form.length);
    if (typeof form === 'string') for (let at = 0; at < form.length; at++) this.#mix(form.charCodeAt(at));
    else if (this.algorithm === 'words' && this.count > streamWindow && isBulk(form)) this.#mixWords(form);
    else this.#mixBytes(form);
  }

  /** Hashes 16 bytes at a time, in four independent lanes that the processor computes in parallel. */
  #mixWords(bytes: Uint8Array): void {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const end = bytes.length - (bytes.length % 16);
    let first = 1;
    let second = 2;
    let third = 3;
    let fourth = 4;
    for (let at = 0; at < end; at += 16) {
      first = mixWord(first, view.getInt32(at, true));
      second = mixWord(second, view.getInt32(at + 4, true));
      third = mixWord(third, view.getInt32(at + 8, true));
      fourth = mixWord(fourth, view.getInt32(at + 12, true));
    }
    for (const lane of [first, second, third, fourth]) this.#mix(lane);
    this.#mixBytes(bytes.subarray(end));
    this.#tag = wordsTag;
  }

  /** As `#mix` for each byte, with the sums in registers. */
  #mixBytes(bytes: Uint8Array): void {
    let high = this.#high | 0;
    let low = this.#low | 0;
    for (let at = 0, end = bytes.length; at < end; at++) {
      const unit = bytes[at] ?? 0;
      high = Math.imul(high ^ unit, 0x9e3779b1);
      low = Math.imul(low ^ unit, 0x85ebca6b);
      high ^= high >>> 15;
      low ^= low >>> 13;
    }
    this.#high = high;
    this.#low = low;
  }

  #mix(unit: number): void {
    const high = Math.imul(this.#high ^ unit, 0x9e3779b1);
    const low = Math.imul(this.#low ^ unit, 0x85ebca6b);
    this.#high = high ^ (high >>> 15);
    this.#low = low ^ (low >>> 13);
  }
}

/** One round of xxHash32. */
const mixWord = (lane: number, word: number): number => {
  const sum = (lane + Math.imul(word, 0x85ebca77)) | 0;
  return Math.imul((sum << 13) | (sum >>> 19), 0x9e3779b1);
};
