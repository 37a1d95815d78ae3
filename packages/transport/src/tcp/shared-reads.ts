import type { Socket } from 'node:net';
import type { FrameDecoder } from '@rserpool/wire';

/** As much as Node reads at once. */
const buffer = new Uint8Array(64 * 1024);
const { buffer: memory } = buffer;

/** Bun and Deno have other sockets behind the same API. */
const isNode = !('bun' in process.versions || 'deno' in process.versions);

/** The private fields of a socket, which are the same for all. */
let keys: Record<'bufferKey' | 'callbackKey', symbol | undefined> | undefined;

interface Internals {
  readonly _handle?: { useUserBuffer?(buffer: Uint8Array): void } | null;
}

/**
 * Lets a socket read into one buffer of the process instead of emitting 'data', for which Node allocates 64 KiB each time. This is the option
 * `onread` of `net.connect`, which Node does not offer for accepted sockets. Where its fields are not found, 'data' goes on.
 *
 * The private fields pay: tiny calls take about 10 % more CPU time with 'data' on both sides, and about 5 % more if only the connecting side
 * shares the buffer, which is all that `onread` allows (`bench/call/run.ts payloads --against-release --only tcp`, with this function disabled).
 * @param decoder is told to keep its bytes after each chunk, since the next read of any socket overwrites them
 */
export function shareReads(
  socket: Socket,
  decoder: Pick<FrameDecoder, 'keep'>,
  onChunk: (chunk: Uint8Array) => void,
): void {
  keys ??= { bufferKey: keyOf(socket, 'kBuffer'), callbackKey: keyOf(socket, 'kBufferCb') };
  const { bufferKey, callbackKey } = keys;
  const handle = (socket as Internals)._handle;
  if (!isNode || bufferKey === undefined || callbackKey === undefined || handle?.useUserBuffer === undefined)
    return;
  if (socket.readableLength > 0) return; // later bytes would overtake those that wait in the stream
  Reflect.set(socket, bufferKey, buffer);
  Reflect.set(socket, callbackKey, (sizeBytes: number): boolean => {
    try {
      onChunk(new Uint8Array(memory, 0, sizeBytes));
    } finally {
      decoder.keep();
    }
    return !socket.isPaused();
  });
  handle.useUserBuffer(buffer);
}

function keyOf(socket: Socket, name: string): symbol | undefined {
  return Object.getOwnPropertySymbols(socket).find(({ description }) => description === name);
}
