import { Socket } from 'node:net';
import type { PendingCall, ValueCodec } from '@rserpool/call-engine';
import { isStream } from '../hooks.ts';

/** An input that streams, or has a property that does. It is read only as fast as the handler reads. */
export class Upload {
  /** Empty if the input itself streams. */
  readonly property: string;
  /** The input without the stream. */
  readonly rest: object | undefined;
  readonly #source: AsyncIterable<unknown>;
  readonly #encode: ValueCodec['encode'];
  #parts: AsyncIterator<unknown> | undefined;
  #isReading = false;
  /** A Node stream reports a missing file before anybody reads it, and would end the process with that. */
  #error: { readonly thrown: unknown } | undefined;

  private constructor(
    source: AsyncIterable<unknown>,
    encode: ValueCodec['encode'],
    property: string,
    rest?: object,
  ) {
    this.#encode = encode;
    this.#source = source;
    this.property = property;
    this.rest = rest;
    (source as Partial<NodeJS.EventEmitter>).on?.('error', (thrown: unknown) => (this.#error = { thrown }));
  }

  static of(input: unknown, encode: ValueCodec['encode']): Upload | undefined {
    if (isSource(input)) return new Upload(input, encode, '');
    if (typeof input !== 'object' || input === null || Symbol.iterator in input) return undefined;
    for (const name in input) {
      const member: unknown = Reflect.get(input, name);
      if (name !== '' && isSource(member))
        return new Upload(member, encode, name, { ...input, [name]: null });
    }
    return undefined;
  }

  get hasBegun(): boolean {
    return this.#parts !== undefined;
  }

  /** Sends parts while there is room. Rejects if the source does, or if a part cannot travel. */
  async feed(call: PendingCall, onPart: () => void): Promise<void> {
    if (this.#isReading) return;
    if (this.#error !== undefined) throw this.#error.thrown;
    this.#isReading = true;
    this.#parts ??= this.#source[Symbol.asyncIterator]();
    while (call.wantsPart) {
      const part = await this.#parts.next();
      call.addPart(part.done === true ? part : { value: this.#encode(part.value, 'part') });
      onPart();
    }
    this.#isReading = false;
  }

  /** Lets the source free what it holds, as leaving a loop does. @param isDone otherwise a program may use an unread one again */
  close(isDone = false): void {
    const source = this.#source as AsyncIterable<unknown> & { destroy?: () => unknown };
    // The program may still have to answer on the connection that the source comes from.
    const closesUnread = isDone && !(source instanceof Socket || 'socket' in source || 'respond' in source);
    // The iterator of a Node stream closes nothing before its first item.
    const closeUnread = (): unknown =>
      source.destroy ? source.destroy() : source[Symbol.asyncIterator]().return?.();
    Promise.resolve()
      .then(() => (this.#parts === undefined ? closesUnread && closeUnread() : this.#parts.return?.()))
      .catch(() => undefined); // the call has its outcome already
  }
}

/** The answer of another call is iterable too. As an input, it is more likely a missing `await`. */
function isSource(value: unknown): value is AsyncIterable<unknown> {
  return isStream(value) && !('then' in value);
}
