import { EventEmitter } from 'node:events';
import type { Readable, Writable } from 'node:stream';
import type { Association, AssociationHandler } from '@rserpool/pool-engine';
import * as z from 'zod';
import { maxKeepMs, parseText } from '../conversation.ts';
import { Channel, maxMessageBytes, placeOf } from './channel.ts';
import type { ChannelFrame } from './channel.ts';

/*
 * A frame is its type (1 byte), channel, value and length (4 bytes each), the data, and the length again. That last field shows
 * if something else has written into the stream, such as a program that the login shell has left running, before the data is used.
 * The format has no version, because a run brings its own worker.
 */
const types = ['data', 'credit', 'close', 'abort', 'open', 'note', 'alive'] as const;
const headerBytes = 13;
const trailerBytes = 4;

type Frame = Omit<ChannelFrame, 'type'> & { readonly type: (typeof types)[number] };

const noteSchema = z.discriminatedUnion('type', [
  /** The worker's first word. */
  z.object({ type: z.literal('hello'), host: z.string(), cpus: z.int().min(1) }),
  /** The run's answer. `name` is what logs call the machine. */
  z.object({
    type: z.literal('start'),
    name: z.string(),
    slots: z.int().min(1),
    tmpdir: z.string().optional(),
  }),
  z.object({ type: z.literal('notice'), text: z.string() }),
  /** Why the worker takes no jobs; without a text, it takes them again. */
  z.object({ type: z.literal('obstacle'), text: z.string().optional() }),
]);
type Note = z.infer<typeof noteSchema>;

/** Time between two signs of life. Silence is counted in these beats, so that a process which was suspended blames nobody. */
const beatMs = 2_000;
/** As long as a registrar keeps a silent element. */
const overdueMs = 10_000;

interface LinkEvents {
  note: [note: Note];
  /** A beat has found the other side silent for too long, or it has spoken again. */
  overdue: [isOverdue: boolean];
  /** `problem` is undefined if the stream has ended. */
  end: [problem: string | undefined];
}

/** All sessions between a run and one of its workers, on one stream of bytes that nobody else can read or write. */
export class Link extends EventEmitter<LinkEvents> {
  /** Of the other side. */
  name = '';
  /** Gets the channels that the other side opens. Without it, they are aborted. */
  accept: ((association: Association) => AssociationHandler) | undefined;
  readonly #output: Writable;
  readonly #channels = new Map<number, Channel>();
  readonly #timer = setInterval(() => this.#beat(), beatMs);
  #lastChannel = 0;
  /** The beginning of a frame. */
  #rest: Buffer = Buffer.alloc(0);
  #silentMs = 0;
  #isOver = false;

  constructor(input: Readable, output: Writable) {
    super();
    this.#output = output;
    input.on('data', (chunk: Buffer) => this.#read(chunk)).resume();
    for (const event of ['end', 'close', 'error']) input.on(event, () => this.end());
    output.on('error', () => this.end());
  }

  get isOverdue(): boolean {
    return this.#silentMs > overdueMs;
  }

  get sessions(): number {
    return this.#channels.size;
  }

  tell(note: Note): void {
    this.#write(0, { type: 'note', data: Buffer.from(JSON.stringify(note)) });
  }

  /** Only one side of a link opens channels. */
  connect(handler: AssociationHandler): Association {
    const channel = this.#add(++this.#lastChannel);
    channel.handler = handler;
    this.#write(this.#lastChannel, { type: 'open' });
    if (this.#isOver) channel.end('unreachable');
    else queueMicrotask(() => handler.onUp());
    return channel;
  }

  end(problem?: string): void {
    if (this.#isOver) return;
    this.#isOver = true;
    clearInterval(this.#timer);
    this.#output.destroy();
    for (const channel of this.#channels.values()) channel.end('lost');
    this.emit('end', problem);
  }

  #add(id: number): Channel {
    const channel = new Channel(
      placeOf(this.name),
      (frame) => this.#write(id, frame),
      () => this.#channels.delete(id),
    );
    this.#channels.set(id, channel);
    return channel;
  }

  #beat(): void {
    this.#write(0, { type: 'alive' });
    // On a slow line, a session's own signs of life wait behind the files of the others.
    if (this.#silentMs === 0) for (const { handler } of this.#channels.values()) handler?.onProgress?.('in');
    this.#silentMs += beatMs;
    if (this.#silentMs > maxKeepMs) this.end(`it has been silent for ${maxKeepMs / 60_000} minutes`);
    else if (this.isOverdue) this.emit('overdue', true);
  }

  #write(id: number, { type, value = 0, data = new Uint8Array(0) }: Frame): void {
    if (this.#isOver) return;
    const frame = Buffer.allocUnsafe(headerBytes + data.length + trailerBytes);
    frame.writeUInt8(types.indexOf(type));
    frame.writeUInt32BE(id, 1);
    frame.writeUInt32BE(value, 5);
    frame.writeUInt32BE(data.length, 9);
    frame.set(data, headerBytes);
    frame.writeUInt32BE(data.length, headerBytes + data.length);
    if (this.#output.writableCorked === 0) {
      this.#output.cork(); // each write wakes ssh and sshd
      setImmediate(() => this.#output.uncork());
    }
    this.#output.write(frame);
  }

  #read(chunk: Buffer): void {
    const wasOverdue = this.isOverdue;
    this.#silentMs = 0;
    let rest = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    while (rest.length >= headerBytes && !this.#isOver) {
      const [type, length] = [types[rest.readUInt8()], rest.readUInt32BE(9)];
      if (type === undefined || length > maxMessageBytes) return this.#garbled();
      const dataEnd = headerBytes + length;
      if (rest.length < dataEnd + trailerBytes) break;
      if (rest.readUInt32BE(dataEnd) !== length) return this.#garbled();
      const data = rest.subarray(headerBytes, dataEnd);
      this.#receive(rest.readUInt32BE(1), { type, value: rest.readUInt32BE(5), data });
      rest = rest.subarray(dataEnd + trailerBytes);
    }
    if (this.#isOver) return;
    this.#rest = rest;
    if (wasOverdue) this.emit('overdue', false);
  }

  #receive(id: number, { type, value, data }: Required<Frame>): void {
    if (type === 'note') this.#note(data);
    else if (type === 'open') {
      const channel = this.#add(id);
      channel.handler = this.accept?.(channel);
      if (channel.handler === undefined) channel.abort();
    } else if (type !== 'alive') this.#channels.get(id)?.receive({ type, value, data });
  }

  #note(data: Uint8Array): void {
    let note: Note;
    try {
      note = parseText(noteSchema, Buffer.from(data).toString());
    } catch {
      return this.#garbled();
    }
    this.emit('note', note);
  }

  #garbled(): void {
    this.end('another program there has written into the connection');
  }
}
