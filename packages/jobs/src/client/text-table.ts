import { hash } from 'node:crypto';

const entryBytes = 16;
const keyBytes = 12;

/** Numbers by text, for millions of texts: it keeps 96 bits of their SHA-256, and so takes a tenth of the memory of a Map. */
export class TextTable {
  /** Open addressing. An entry is its key, and its number plus one. */
  #entries = Buffer.alloc(256 * entryBytes);
  #size = 0;

  get(text: string): number | undefined {
    const stored = this.#size === 0 ? 0 : this.#entries.readUInt32LE(this.#find(keyOf(text)) + keyBytes);
    return stored === 0 ? undefined : stored - 1;
  }

  has(text: string): boolean {
    return this.get(text) !== undefined;
  }

  /** @param value below 2 ** 32 - 1 */
  set(text: string, value: number): void {
    const key = keyOf(text);
    const at = this.#find(key);
    if (this.#entries.readUInt32LE(at + keyBytes) === 0) this.#size++;
    this.#entries.write(key, at, 'latin1');
    this.#entries.writeUInt32LE(value + 1, at + keyBytes);
    if (this.#size * entryBytes > 0.75 * this.#entries.length) this.#grow();
  }

  /** @returns where the key is, or would be */
  #find(key: string): number {
    const entries = this.#entries;
    let index = 0;
    for (let byte = 0; byte < 4; byte++) index = 256 * index + key.charCodeAt(byte);
    for (; ; index++) {
      const at = (index * entryBytes) % entries.length;
      if (entries.readUInt32LE(at + keyBytes) === 0 || keyAt(entries, at) === key) return at;
    }
  }

  #grow(): void {
    const old = this.#entries;
    this.#entries = Buffer.alloc(2 * old.length);
    for (let at = 0; at < old.length; at += entryBytes)
      if (old.readUInt32LE(at + keyBytes) !== 0)
        old.copy(this.#entries, this.#find(keyAt(old, at)), at, at + entryBytes);
  }
}

const keyOf = (text: string): string => hash('sha256', text, 'binary').slice(0, keyBytes);
const keyAt = (entries: Buffer, at: number): string => entries.toString('latin1', at, at + keyBytes);
