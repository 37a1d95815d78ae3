// A middleware that records each reply of a model as a stream step. A replay then gets the same words and the same tool calls.
import { setTimeout as sleep } from 'node:timers/promises';
import { convertAsyncIteratorToReadableStream as streamOf } from '@ai-sdk/provider-utils';
import { APICallError, type LanguageModelMiddleware, wrapLanguageModel } from 'ai';
import { type Call, CallError, type StreamStep } from 'rserpool/rpc';

type Model = ReturnType<typeof wrapLanguageModel>;
type Request = Parameters<Model['doStream']>[0];
type Part = Awaited<ReturnType<Model['doStream']>>['stream'] extends ReadableStream<infer P> ? P : never;

/** A model cannot continue its own text, so an interrupted reply starts again. This part says that what precedes it was a draft. */
const restart = { type: 'custom', kind: 'chat.restart' } as const;
export const isRestart = (part: object): boolean => 'kind' in part && part.kind === restart.kind;
/** The provider bills each start of a reply. */
const maxRestarts = 4;
const maxRetryAfterMs = 60_000;
const stepOptions = { retries: 2, timeoutMs: 120_000, keyTtlMs: Infinity };

/** For `streamText` and `agent.stream`. Wrap the model anew in each run of a handler, because the wrapper counts the replies. */
export function recorded(model: Model, call: Call): Model {
  let replies = 0;
  const middleware: LanguageModelMiddleware = {
    transformParams: async ({ params }) => ({ ...params, prompt: params.prompt.map(withoutDrafts) }),
    async wrapStream({ params }) {
      const parts = call.stream(`reply ${++replies}`, (step) => ask(model, params, step), stepOptions);
      return { stream: streamOf(withToolCallsLast(parts)) };
    },
  };
  return wrapLanguageModel({ model, middleware });
}

/** @throws CallError if the reply has failed for good. Any other error is retried, and then leaves the call unfinished. */
async function* ask(model: Model, request: Request, step: StreamStep<Part>): AsyncGenerator<Part> {
  const { name, parts, signal } = step;
  if (parts.filter(isRestart).length >= maxRestarts)
    throw new CallError('too-many-restarts', 'The reply was interrupted too often. Please ask again.');
  const idPrefix = `${name}.${parts.length}.`;
  if (parts.length > 0) yield restart;
  try {
    for await (const part of (await model.doStream({ ...request, abortSignal: signal })).stream) {
      if (part.type === 'error') throw part.error;
      if (part.type === 'finish') checkFinishReason(part.finishReason.unified);
      // The SDK would replace a repeated id by a random one, which differs in a replay.
      const isText = 'id' in part && /^(text|reasoning)-/.test(part.type);
      yield isText ? { ...part, id: idPrefix + part.id } : part;
    }
  } catch (error) {
    if (APICallError.isInstance(error) && error.isRetryable) await obeyRetryAfter(error, signal);
    if (signal.aborted || error instanceof CallError || isRetryable(error)) throw error;
    // The provider's own message can name your account, so only the log has it.
    console.error(`The model failed: ${String(error)}`);
    throw new CallError(
      'model-rejected',
      'The model rejected the request. If that happens again, start a new chat.',
    );
  }
}

/** The failed attempt lasts as long as the provider has asked, so neither a retry nor a sweep comes earlier. */
async function obeyRetryAfter({ responseHeaders }: APICallError, signal: AbortSignal): Promise<void> {
  const secondsOrDate = responseHeaders?.['retry-after'] ?? '0';
  const delayMs = isNaN(Number(secondsOrDate))
    ? Date.parse(secondsOrDate) - Date.now()
    : 1_000 * Number(secondsOrDate);
  if (delayMs > maxRetryAfterMs)
    throw new CallError('model-busy', 'The model is busy. Please ask again later.');
  if (delayMs > 0) await sleep(delayMs, undefined, { signal });
}

/** Keeps tool calls from the SDK until the reply is recorded to its end, so that those of a draft never run. */
async function* withToolCallsLast(parts: AsyncIterable<Part>): AsyncGenerator<Part> {
  let held: Part[] = [];
  for await (const part of parts) {
    if (isRestart(part)) held = [];
    if (part.type === 'tool-call' || part.type === 'finish') held.push(part);
    else yield part;
  }
  yield* held;
}

function withoutDrafts(message: Request['prompt'][number]): Request['prompt'][number] {
  if (message.role !== 'assistant') return message;
  return { ...message, content: message.content.slice(message.content.findLastIndex(isRestart) + 1) };
}

/** After any other reason the SDK runs no tools, but would still ask for their approval. */
function checkFinishReason(reason: string): void {
  if (reason === 'stop' || reason === 'tool-calls') return;
  throw new CallError('incomplete-reply', `The model did not finish its reply (${reason}).`);
}

function isRetryable(error: unknown): boolean {
  return typeof error === 'object' && error !== null && 'isRetryable' in error && error.isRetryable === true;
}
