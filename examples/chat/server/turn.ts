// The server's glue: the AI SDK's loop of model and tools, with a step for each request to either.
import { createUIMessageStream, generateId, readUIMessageStream } from 'ai';
import type { UIMessage, UIMessageChunk } from 'ai';
import { type Call, CallError } from 'rserpool/rpc';
import { maxRounds, runTool } from './agent.ts';
import { askModel } from './model.ts';

export interface AnswerMetadata {
  /** Why the turn ended early. The user sees it, but the model does not. */
  failure?: string;
}

/** Streams the answer to `history`, and appends it there. After Stop, it appends as much as was read. */
export async function* turn(history: UIMessage[], call: Call): AsyncGenerator<UIMessageChunk> {
  const at = history.length;
  const sent: UIMessageChunk[] = [];
  const send = (chunk: UIMessageChunk) => (sent.push(chunk), chunk);
  yield send({ type: 'start', messageId: await call.step('id', () => generateId()) });
  for (let round = 1; round <= maxRounds; round++) {
    try {
      for await (const part of call.stream(`model ${round}`, (step) => askModel(history, step)))
        yield send(part);
      // Only the model's last attempt counts. An earlier one may have asked for other tools.
      const reply = sent.slice(sent.findLastIndex(({ type }) => /^(start|reset)-step$/.test(type)));
      if (!reply.some(({ type }) => type.startsWith('tool-input'))) return;
      for (const [index, use] of reply.filter((chunk) => chunk.type === 'tool-input-available').entries()) {
        const output = await call.step(`tool ${round}.${index}`, (step) => runTool(use, step));
        yield send({ type: 'tool-output-available', toolCallId: use.toolCallId, output });
      }
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      // A handler that throws changes no state, so the conversation would forget this turn's bookings.
      const messageMetadata: AnswerMetadata = { failure: error.message };
      yield send({ type: 'message-metadata', messageMetadata });
      return;
    } finally {
      const stream = createUIMessageStream({ execute: ({ writer }) => sent.forEach(writer.write) });
      for await (const answer of readUIMessageStream({ stream })) history[at] = answer;
    }
  }
}
