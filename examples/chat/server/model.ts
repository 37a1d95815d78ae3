// One request to the model, as the source of a stream step.
import { RetryError, convertToModelMessages, streamText, toUIMessageStream } from 'ai';
import type { FinishReason, UIMessage, UIMessageChunk } from 'ai';
import { CallError, type StreamStep } from 'rserpool/rpc';
import { agent, maxRestarts } from './agent.ts';

/**
 * A model cannot continue its own text. So after an interruption it starts again, and `reset-step` removes its draft.
 *
 * @throws CallError if the reply has failed for good. Any other error leaves the turn unfinished, to be tried again.
 */
export async function* askModel(
  history: UIMessage[],
  { parts, signal }: StreamStep,
): AsyncGenerator<UIMessageChunk> {
  // The client takes every new part for progress, so only the source can limit its restarts.
  const restarts = (parts as UIMessageChunk[]).filter(({ type }) => type === 'reset-step').length;
  if (restarts >= maxRestarts)
    throw new CallError('too-many-restarts', 'The reply was interrupted too often. Please ask again.');
  yield { type: parts.length === 0 ? 'start-step' : 'reset-step' };

  let modelError: unknown;
  const { stream } = streamText({
    ...agent,
    messages: await convertToModelMessages(history, { ignoreIncompleteToolCalls: true }),
    abortSignal: signal,
    onError({ error }) {
      console.error(`The model failed: ${String(error)}`);
      modelError ??= error;
    },
  });
  for await (const part of toUIMessageStream({ stream, sendStart: false, onError: String })) {
    if (part.type === 'error') throw stepErrorOf(modelError);
    if (part.type === 'finish') checkFinishReason(part.finishReason);
    else if (part.type !== 'start-step') yield part;
  }
}

/** The SDK runs a reply's tools only after these two finish reasons (its `isToolExecutionAllowedFinishReason`). */
function checkFinishReason(reason: FinishReason = 'other'): void {
  if (reason === 'stop' || reason === 'tool-calls') return;
  throw new CallError('incomplete-reply', `The model did not finish its reply (${reason}).`);
}

/** Like the SDK, allows a retry only for errors with `isRetryable`. */
function stepErrorOf(error: unknown): Error {
  const last = RetryError.isInstance(error) ? error.lastError : error;
  if (last instanceof Error && 'isRetryable' in last && last.isRetryable === true) return last;
  // The provider's own message can name your account, so only the log has it.
  return new CallError(
    'model-rejected',
    'The model rejected the request. If that happens again, start a new chat.',
  );
}
