import type { Message } from '@rserpool/pool-engine';
import { uploadWindow } from '../call-messages.ts';
import { ChunkBuffers } from '../chunk-buffers.ts';
import type { EncodedValue } from '../values.ts';

/** So much of an upload is kept for the next server, counting 64 bytes more for each part. */
export const maxKeptUploadBytes = 16 * 1_048_576;

interface OutgoingPart {
  readonly type: 'part' | 'end';
  readonly value: EncodedValue;
  /** Defined if the part is not kept, so that its memory can be used again. */
  readonly onReleased?: Message['onReleased'];
}

/** The parts of an upload, and the credit that its server has given. The end counts as a part. */
export class UploadSender {
  /** Those that were sent are dropped once the upload is too large to be kept. */
  readonly #parts: EncodedValue[] = [];
  readonly #buffers = new ChunkBuffers();
  #dropped = 0;
  #sizeBytes = 0;
  #isEnded = false;
  /** Parts that the present server has got. Never above `#limit`. */
  #sent = 0;
  #limit = 0;

  get wantsPart(): boolean {
    return !this.#isEnded && this.#sent === this.#parts.length && this.#sent < this.#limit;
  }

  /** Something waits that the server has given credit for. */
  get hasNext(): boolean {
    return this.#sent < Math.min(this.#limit, this.#parts.length + Number(this.#isEnded));
  }

  /** Copies the part. @throws TransportError if it cannot be serialised */
  add(part: IteratorResult<unknown, unknown>): void {
    if (part.done === true) this.#isEnded = true;
    else {
      const value = this.#buffers.encode(part.value, 'part');
      this.#parts.push(value);
      this.#sizeBytes += 64 + (value?.length ?? 0);
    }
  }

  next(): OutgoingPart {
    const index = this.#sent++;
    if (index === this.#parts.length) return { type: 'end', value: undefined };
    const value = this.#parts[index];
    if (this.#sizeBytes <= maxKeptUploadBytes) return { type: 'part', value };
    this.#parts.fill(undefined, this.#dropped, this.#sent);
    this.#dropped = this.#sent;
    return { type: 'part', value, onReleased: this.#buffers.release };
  }

  onCredit(taken: number): void {
    this.#limit = taken + uploadWindow;
  }

  /** Begins again, for another server. @returns false if parts are gone */
  rewind(): boolean {
    this.#sent = this.#limit = 0;
    return this.#sizeBytes <= maxKeptUploadBytes;
  }
}
