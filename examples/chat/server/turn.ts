// Runs the AI SDK's loop inside a streaming method, and stores the answer.
import {
  convertToModelMessages,
  createUIMessageStream,
  generateId,
  readUIMessageStream,
  toUIMessageStream,
} from 'ai';
import type { UIMessage, UIMessageChunk } from 'ai';
import { type Call, CallError } from 'rserpool/rpc';
import { supportAgent } from './agent.ts';
import type { AnswerMetadata } from './messages.ts';
import { isRestart } from './recorded-model.ts';

/** Streams the agent's answer, until it is complete or needs an approval, and adds it to `history`. After Stop, it stores as much as was read. */
export async function* turn(history: UIMessage[], call: Call): AsyncGenerator<UIMessageChunk> {
  const turnId = await call.step('id', () => generateId(), { keyTtlMs: Infinity });
  const sent: UIMessageChunk[] = [];
  const send = (chunk: UIMessageChunk) => (sent.push(chunk), chunk);
  const metadata: AnswerMetadata = { failure: 'The answer was stopped.' };
  const loop = new AbortController();
  try {
    yield send({ type: 'start', messageId: turnId });
    const { stream } = await supportAgent(call).stream({
      messages: await convertToModelMessages(history, { ignoreIncompleteToolCalls: true }),
      abortSignal: loop.signal,
    });
    for await (const chunk of toUIMessageStream({ stream, sendStart: false })) {
      if (isRestart(chunk)) yield send({ type: 'reset-step' });
      // The SDK's own approval ids are random, so they would differ in a replay.
      else if (chunk.type === 'tool-approval-request')
        yield send({ ...chunk, approvalId: `${turnId}-${sent.length}` });
      else yield send(chunk);
    }
    delete metadata.failure;
  } catch (error) {
    if (!(error instanceof CallError)) throw error;
    // A handler that throws changes no state, so the conversation would lose the answer so far.
    metadata.failure = error.message;
    yield { type: 'message-metadata', messageMetadata: metadata };
  } finally {
    loop.abort();
    const at = history.length;
    const stream = createUIMessageStream({ execute: ({ writer }) => sent.forEach(writer.write) });
    for await (const answer of readUIMessageStream({ stream })) history[at] = { ...answer, metadata };
  }
}
