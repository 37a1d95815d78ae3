type Parts = AsyncIterable<unknown> | Iterable<unknown>;

interface NodeStream extends AsyncIterable<unknown> {
  pipe: unknown;
  destroy(): void;
}

/** Closes a web or Node stream when the signal fires. Its iterator cannot do that, since `return()` waits for a pending read. */
export function cancellableParts(parts: Parts, signal: AbortSignal): Parts {
  if (isPlainWebStream(parts)) return readWebStream(parts, signal);
  if (isNodeStream(parts)) return readNodeStream(parts, signal);
  return parts;
}

/** A stream with its own iterator may yield something other than its chunks, so it must be read through that. */
function isPlainWebStream(parts: Parts): parts is ReadableStream<unknown> {
  return (
    parts instanceof ReadableStream &&
    parts[Symbol.asyncIterator] === ReadableStream.prototype[Symbol.asyncIterator]
  );
}

function isNodeStream(parts: Parts): parts is NodeStream {
  const stream = parts as Partial<NodeStream>;
  return typeof stream.pipe === 'function' && typeof stream.destroy === 'function';
}

async function* readWebStream(stream: ReadableStream<unknown>, signal: AbortSignal): AsyncGenerator {
  const reader = stream.getReader();
  // This rejects for a stream that has failed, which `read` reports.
  const cancel = (): void => void reader.cancel().catch(() => undefined);
  signal.addEventListener('abort', cancel);
  let wasReadAborted = signal.aborted;
  try {
    while (!signal.aborted) {
      const { done, value } = await reader.read();
      wasReadAborted = signal.aborted;
      if (done) return;
      yield value;
    }
  } finally {
    signal.removeEventListener('abort', cancel);
    cancel();
    // A retry that returns the same stream must fail, instead of taking the cancellation for its end.
    if (!wasReadAborted) reader.releaseLock();
  }
}

async function* readNodeStream(stream: NodeStream, signal: AbortSignal): AsyncGenerator {
  const destroy = (): void => stream.destroy();
  signal.addEventListener('abort', destroy);
  try {
    if (signal.aborted) destroy();
    yield* stream; // also handles the 'error' event that destroying may cause
  } finally {
    signal.removeEventListener('abort', destroy);
  }
}
