import { canonicalForm } from './values.ts';
import type { EncodedValue } from './values.ts';

/** Tells whether two runs of a stream have yielded the same items. It has 64 bits, and guards against accidents, not against peers. */
export class ItemChecksum {
  count = 0;
  #high = 1;
  #low = 1;

  /** Goes on behind items that another run has yielded. @param text undefined if the caller keeps none */
  static behind(count: number, text: string | undefined): ItemChecksum {
    const checksum = new ItemChecksum();
    const [high = 1, low = 1] = text?.split('-').map((part) => Number.parseInt(part, 16)) ?? [];
    checksum.count = count;
    checksum.#high = high;
    checksum.#low = low;
    return checksum;
  }

  get text(): string {
    return `${(this.#high >>> 0).toString(16)}-${(this.#low >>> 0).toString(16)}`;
  }

  add(item: EncodedValue): void {
    const form = canonicalForm(item) ?? '';
    this.count++;
    this.#mix(typeof form === 'string' ? form.length : ~form.length);
    if (typeof form !== 'string') this.#mixBytes(form);
    else for (let at = 0; at < form.length; at++) this.#mix(form.charCodeAt(at));
  }

  /** As `#mix` for each byte. A download spends most of its time here, so the sums stay in registers. */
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
