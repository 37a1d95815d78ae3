import { essenceOf } from './values.ts';
import type { EncodedValue } from './values.ts';

/** Tells whether two runs of a stream have yielded the same items. It has 64 bits, and guards against accidents, not against peers. */
export class ItemChecksum {
  count = 0;
  #high = 1;
  #low = 1;

  get text(): string {
    return `${(this.#high >>> 0).toString(16)}-${(this.#low >>> 0).toString(16)}`;
  }

  add(item: EncodedValue): void {
    const essence = essenceOf(item) ?? '';
    this.count++;
    this.#mix(typeof essence === 'string' ? essence.length : ~essence.length);
    for (let at = 0; at < essence.length; at++)
      this.#mix(typeof essence === 'string' ? essence.charCodeAt(at) : (essence[at] ?? 0));
  }

  #mix(unit: number): void {
    const high = Math.imul(this.#high ^ unit, 0x9e3779b1);
    const low = Math.imul(this.#low ^ unit, 0x85ebca6b);
    this.#high = high ^ (high >>> 15);
    this.#low = low ^ (low >>> 13);
  }
}
