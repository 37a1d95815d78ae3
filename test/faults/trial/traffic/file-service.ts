// The file service. A file's bytes follow from its name, so that servers share no disk, and a client can work out every answer.
import { createCipheriv, createHash } from 'node:crypto';
import type { Call } from 'rserpool/rpc';

export type FileCall = Pick<Call<{ readonly onWork: () => void }>, 'context' | 'received'>;

export interface File {
  readonly name: string;
  readonly parts: number;
  readonly partBytes: number;
}

type Parts = AsyncIterable<Buffer>;

export function bytesOf(name: string, sizeBytes: number): Buffer {
  const key = createHash('sha256').update(name).digest();
  return createCipheriv('aes-256-ctr', key, Buffer.alloc(16)).update(Buffer.alloc(sizeBytes));
}

export async function* partsOf({ name, parts, partBytes }: File, from = 0): AsyncGenerator<Buffer> {
  for (let part = from; part < parts; part++)
    yield await Promise.resolve(bytesOf(`${name}/${part}`, partBytes));
}

async function checksumOf(parts: Parts | readonly Buffer[]): Promise<string> {
  const hash = createHash('sha1');
  for await (const part of parts) hash.update(`${part.length}:`).update(part);
  return hash.digest('hex');
}

/** Served as an object: each call may go to another server. */
export const files = {
  read({ name, partBytes }: File, call: FileCall): Buffer {
    call.context.onWork();
    return bytesOf(name, partBytes);
  },

  checksum(bytes: Buffer, call: FileCall): Promise<string> {
    call.context.onWork();
    return checksumOf([bytes]);
  },

  echo(text: string): string {
    return text;
  },

  /** After a failover, it continues. */
  async *download(file: File, call: FileCall): AsyncGenerator<Buffer> {
    yield* partsOf(file, call.received);
  },

  /** After a failover, it starts again. */
  async *replay(file: File): AsyncGenerator<Buffer> {
    yield* partsOf(file);
  },

  upload(parts: Parts): Promise<string> {
    return checksumOf(parts);
  },
};

/** Served as a class. Every answer depends on all changes before it, so one that is lost, repeated or out of order shows. */
export class Folder {
  history = '';
  cover: Buffer = Buffer.alloc(0);

  async setCover(bytes: Buffer, call: FileCall): Promise<string> {
    call.context.onWork();
    const old = this.cover;
    this.cover = bytes;
    return (this.history = await checksumOf([Buffer.from(this.history), old]));
  }

  async append(bytes: Buffer, call: FileCall): Promise<string> {
    call.context.onWork();
    return (this.history = await checksumOf([Buffer.from(this.history), bytes]));
  }

  async put({ name, data }: { name: string; data: Parts }): Promise<string> {
    const content = await checksumOf(data);
    return (this.history = await checksumOf([Buffer.from(this.history + name + content)]));
  }

  /** A stream that changes the state. */
  async *take(file: File): AsyncGenerator<Buffer> {
    for await (const part of partsOf({ ...file, name: file.name + this.history })) {
      this.history = await checksumOf([part]);
      yield part;
    }
  }

  state(): { history: string; cover: Buffer } {
    return { history: this.history, cover: this.cover };
  }
}
