import { callFailures } from '@rserpool/core';
import { CallError, messageOf } from '../calls/call-error.ts';
import { ApiError } from './api-error.ts';

/** For all calls and streams under way. Each counts with its request's body, and with what a quiet one costs. */
const maxBytes = 1_024 * 1_048_576;
const callBytes = 32_768;

/** The relay has no room for a request, and has not made its call. */
export class RelayFull extends CallError {}

/** Limits the memory that the requests of one relay take. */
export class RequestRoom {
  #usedBytes = 0;

  /**
   * Reads a body, which takes room until `use` has ended.
   * @param chunks leaving them early must not close the connection
   * @throws ApiError, RelayFull
   */
  async read(
    chunks: AsyncIterable<Uint8Array>,
    maxBodyBytes: number,
    use: (text: string) => Promise<void>,
  ): Promise<void> {
    let ownBytes = 0;
    const take = (bytes: number): void => {
      if (ownBytes + bytes > callBytes + maxBodyBytes)
        throw new ApiError(413, 'too-large', `an input can have ${maxBodyBytes} bytes`);
      if (this.#usedBytes + bytes > maxBytes)
        throw new RelayFull(callFailures.overloaded, 'there are too many calls under way');
      ownBytes += bytes;
      this.#usedBytes += bytes;
    };
    try {
      take(callBytes);
      await use(await textOf(chunks, take));
    } finally {
      this.#usedBytes -= ownBytes;
    }
  }
}

async function textOf(chunks: AsyncIterable<Uint8Array>, take: (bytes: number) => void): Promise<string> {
  const parts = [];
  try {
    for await (const chunk of chunks) {
      take(chunk.length);
      parts.push(chunk);
    }
    return new TextDecoder('utf-8', { fatal: true }).decode(Buffer.concat(parts));
  } catch (thrown) {
    if (thrown instanceof ApiError || thrown instanceof RelayFull) throw thrown;
    throw new ApiError(400, 'bad-request', `expected JSON in UTF-8: ${messageOf(thrown)}`);
  }
}
