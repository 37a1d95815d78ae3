// The server's glue: the AI SDK's loop of model and tools, with a step for each request to either.
import { convertToModelMessages, createUIMessageStream, generateId } from 'ai';
import { readUIMessageStream, streamText, toUIMessageStream } from 'ai';
import type { UIMessage, UIMessageChunk } from 'ai';
import type { Call, StreamStep } from 'rserpool';
import { agent, maxRounds, runTool } from './agent.ts';

/** Streams the answer to `history`, and appends it there. After Stop, it appends as much as was read. */
export async function* turn(history: UIMessage[], call: Call): AsyncGenerator<UIMessageChunk> {
  const at = history.length;
  const sent: UIMessageChunk[] = [];
  const send = (chunk: UIMessageChunk) => (sent.push(chunk), chunk);
  yield send({ type: 'start', messageId: await call.step('id', () => generateId()) });
  for (let round = 1; round <= maxRounds; round++) {
    try {
      for await (const part of call.stream(`model ${round}`, (step) => ask(history, step))) yield send(part);
      // Only the model's last attempt counts. An earlier one may have asked for other tools.
      const reply = sent.slice(sent.findLastIndex(({ type }) => /^(start|reset)-step$/.test(type)));
      if (!reply.some(({ type }) => type.startsWith('tool-input'))) return;
      for (const [index, use] of reply.filter((chunk) => chunk.type === 'tool-input-available').entries()) {
        const output = await call.step(`tool ${round}.${index}`, (step) => runTool(use, step));
        yield send({ type: 'tool-output-available', toolCallId: use.toolCallId, output });
      }
    } finally {
      const stream = createUIMessageStream({ execute: ({ writer }) => sent.forEach(writer.write) });
      for await (const answer of readUIMessageStream({ stream })) history[at] = answer;
    }
  }
}

/** A model cannot continue its own text. So after an interruption it starts again, and `reset-step` removes its draft. */
async function* ask(history: UIMessage[], { parts, signal }: StreamStep): AsyncGenerator<UIMessageChunk> {
  yield { type: parts.length === 0 ? 'start-step' : 'reset-step' };
  const messages = await convertToModelMessages(history, { ignoreIncompleteToolCalls: true });
  const { stream } = streamText({ ...agent, messages, abortSignal: signal });
  const reply = toUIMessageStream({ stream, sendStart: false, sendFinish: false, onError: String });
  for await (const part of reply) {
    if (part.type === 'error') throw new Error(part.errorText); // leaves the turn unfinished, to be tried again
    if (part.type !== 'start-step') yield part;
  }
}
