import { createHash } from 'node:crypto';
import type { Hash } from 'node:crypto';
import { createReadStream, createWriteStream, readFileSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { posix, sep } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { ConversationEnd, isBelow, partBytes } from './conversation.ts';
import type { Conversation, FileEntry } from './conversation.ts';

/** Read or written with one system call. */
const batchBytes = 16 * partBytes;

/** Small files are read and written at once: for them, waiting for another thread takes ten times as long. */
const isSmall = (sizeBytes: number): boolean => sizeBytes <= partBytes;

/** The first part of a file. */
function read(path: string, sizeBytes: number): AsyncIterable<Buffer> | Iterable<Buffer> {
  if (isSmall(sizeBytes)) return [readFileSync(path).subarray(0, sizeBytes)];
  return createReadStream(path, { end: sizeBytes - 1, highWaterMark: batchBytes });
}

export async function hashFile(path: string, sizeBytes: number, algorithm = 'sha256'): Promise<string> {
  const hash = createHash(algorithm);
  for await (const part of read(path, sizeBytes)) hash.update(part);
  return hash.digest('hex');
}

/** Reads as many bytes as were announced. @throws if the file has become shorter, or cannot be read */
export async function* readWhole(path: string, sizeBytes: number): AsyncGenerator<Uint8Array> {
  if (sizeBytes === 0) return;
  let leftBytes = sizeBytes;
  for await (const part of read(path, sizeBytes)) {
    yield part;
    leftBytes -= part.length;
  }
  if (leftBytes > 0) throw new Error(`${path} has become shorter while it was sent`);
}

export async function sendFile(
  conversation: Conversation<unknown>,
  path: string,
  sizeBytes: number,
): Promise<void> {
  if (isSmall(sizeBytes)) {
    for await (const part of readWhole(path, sizeBytes)) await conversation.sendData('file', part);
    return;
  }
  const file = await open(path);
  try {
    for (let leftBytes = sizeBytes; leftBytes > 0;) {
      // The kernel writes straight into the messages.
      const messages: Buffer[] = [];
      for (let room = Math.min(leftBytes, batchBytes); room > 0; room -= partBytes)
        messages.push(Buffer.allocUnsafe(1 + Math.min(room, partBytes)));
      const { bytesRead } = await file.readv(messages.map((message) => message.subarray(1)));
      if (bytesRead === 0) throw new Error(`${path} has become shorter while it was sent`);
      leftBytes -= bytesRead;
      for (const [index, message] of messages.slice(0, Math.ceil(bytesRead / partBytes)).entries())
        await conversation.sendFilePart(message.subarray(0, 1 + bytesRead - index * partBytes));
    }
  } finally {
    await file.close();
  }
}

/**
 * Checks the path of a file that an element returns.
 * @throws ConversationEnd if it belongs to none that the job should leave
 */
export function wantedPath(path: string, returns: readonly string[]): string {
  const wanted = plainPath(path);
  // Windows would take these for a folder, a drive or a hidden stream.
  if (sep === '\\' && /[\\:]/.test(path)) throw new Error(`Windows cannot store ${path}`);
  if (isBelow(path) && returns.some((name) => isIn(wanted, name))) return wanted;
  throw new ConversationEnd(`unexpected file ${path}`);
}

/** The one spelling of a relative path: `./a//b/` is `a/b`. */
export const plainPath = (path: string): string => posix.normalize(path).replace(/\/$/, '');

/** Whether a path is that of a file or folder, or below it. */
export function isIn(path: string, folder: string): boolean {
  const name = plainPath(folder);
  return name === '.' ? isBelow(path) : path === name || path.startsWith(`${name}/`);
}

/** The file is private until somebody gives it its mode. @param hash gets the content */
export async function receiveFile(
  conversation: Conversation<unknown>,
  path: string,
  { sizeBytes }: FileEntry,
  hash?: Hash,
): Promise<void> {
  async function* parts(): AsyncGenerator<Uint8Array> {
    for (let leftBytes = sizeBytes; leftBytes > 0;) {
      const part = await conversation.receive();
      if (part.kind !== 'file' || part.data.length > leftBytes)
        throw new ConversationEnd(`expected ${leftBytes} more bytes of a file`);
      hash?.update(part.data);
      leftBytes -= part.data.length;
      yield part.data;
    }
  }
  const mode = 0o600;
  if (!isSmall(sizeBytes))
    return pipeline(parts, createWriteStream(path, { mode, highWaterMark: batchBytes }));
  const small: Uint8Array[] = [];
  for await (const part of parts()) small.push(part);
  writeFileSync(path, Buffer.concat(small), { mode });
}
