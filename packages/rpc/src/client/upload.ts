import { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import type { PendingCall } from '@rserpool/rpc-engine';
import { TransportError } from '@rserpool/pool-engine';
import { isStream } from '../calls/hooks.ts';

/** The sources that a call has read or closed. */
const usedSources = new WeakSet<object>();

/** An input that streams, or has a property that does. It is read only as fast as the handler reads. */
export class Upload {
  /** Empty if the input itself streams. */
  readonly property: string;
  /** The input without the stream. */
  readonly rest: object | undefined;
  readonly #source: AsyncIterable<unknown>;
  #parts: AsyncIterator<unknown> | undefined;
  #isReading = false;
  /** A Node stream reports a missing file before anybody reads it, and would end the process with that. */
  #error: { readonly thrown: unknown } | undefined;

  private constructor(source: AsyncIterable<unknown>, property: string, rest?: object) {
    this.#source = source;
    this.#checkUnused();
    this.property = property;
    this.rest = rest;
    (source as Partial<NodeJS.EventEmitter>).on?.('error', (thrown: unknown) => (this.#error = { thrown }));
  }

  /** @throws TransportError invalid-argument */
  static of(input: unknown): Upload | undefined {
    if (isSource(input)) return new Upload(input, '');
    if (typeof input !== 'object' || input === null || Symbol.iterator in input) return undefined;
    for (const name in input) {
      const member: unknown = Reflect.get(input, name);
      if (name !== '' && isSource(member)) return new Upload(member, name, { ...input, [name]: null });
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
    if (this.#parts === undefined) this.#checkUnused(); // another call may have begun since
    usedSources.add(this.#source);
    this.#isReading = true;
    this.#parts ??= this.#source[Symbol.asyncIterator]();
    while (call.wantsPart) {
      call.addPart(await this.#parts.next());
      onPart();
    }
    this.#isReading = false;
  }

  /** Lets the source free what it holds, as leaving a loop does. @param isDone otherwise a program may use an unread one again */
  close(isDone = false): void {
    const source = this.#source as AsyncIterable<unknown> & { destroy?: () => unknown };
    // The program may still have to answer on the connection that the source comes from.
    const closesUnread = isDone && !(source instanceof Socket || 'socket' in source || 'respond' in source);
    if (closesUnread) usedSources.add(source);
    // The iterator of a Node stream closes nothing before its first item.
    const closeUnread = (): unknown =>
      source.destroy ? source.destroy() : source[Symbol.asyncIterator]().return?.();
    Promise.resolve()
      .then(() => (this.#parts === undefined ? closesUnread && closeUnread() : this.#parts.return?.()))
      .catch(() => undefined); // the call has its outcome already
  }

  #checkUnused(): void {
    const rejection = otherReaderOf(this.#source);
    if (rejection !== undefined) throw new TransportError('invalid-argument', rejection);
  }
}

/** Says who else takes data from the source, and what to do about it. An upload is read only once its handler asks for it. */
function otherReaderOf(source: AsyncIterable<unknown>): string | undefined {
  const stream = source as Partial<Readable>;
  if (usedSources.has(source) || stream.readableEnded === true)
    return 'this upload has already been read, so its data would be missing. Open a new stream for each call and each retry.';
  // A pipe has such a listener too, and resumes its stream at any time.
  const isFlowing =
    stream.readableFlowing === true ||
    (stream.readableFlowing === false && stream.listenerCount?.('data') !== 0);
  if (!isFlowing) return undefined;
  return "a pipe or a 'data' listener would take data from this upload. To watch its chunks, pass an async generator that reads the stream and yields them.";
}

/** The answer of another call is iterable too. As an input, it is more likely a missing `await`. */
function isSource(value: unknown): value is AsyncIterable<unknown> {
  return isStream(value) && !('then' in value);
}
