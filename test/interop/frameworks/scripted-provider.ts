// A server with OpenAI's API for chat completions, whose replies the check writes piece by piece.
import { randomUUID } from 'node:crypto';
import { on, once } from 'node:events';
import { createServer } from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';

export interface Completion {
  readonly messages: readonly { readonly role: string; readonly content: string | null }[];
  /** Resolves when the reply has ended, or its reader has left. */
  readonly closed: Promise<unknown>;
  say(text: string): void;
  /** @param id by default a new one, as a real model draws it */
  useTool(name: string, input: object, id?: string): void;
  end(finishReason?: string): void;
  /** Answers with an HTTP error, which the SDK may retry without a delay by default. */
  reject(status: number, headers?: Record<string, string>): void;
  /** Reports an error inside a reply that has begun. */
  fail(type: string): void;
}

const server = createServer().listen(0, '127.0.0.1');
const requests = on(server, 'request');
await once(server, 'listening');

export const providerUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}/v1`;

/** Waits for the next request. */
export async function nextCompletion(): Promise<Completion> {
  const [request, response] = (await requests.next()).value as [IncomingMessage, ServerResponse];
  const closed = once(response, 'close');
  const { messages } = (await json(request)) as Pick<Completion, 'messages'>;
  const send = (choice: object): void =>
    void response.write(`data: ${JSON.stringify({ choices: [{ index: 0, ...choice }] })}\n\n`);
  let tools = 0;
  response.setHeader('content-type', 'text/event-stream');
  return {
    messages,
    closed,
    say: (content) => send({ delta: { content } }),
    useTool(name, input, id = `call_${randomUUID()}`) {
      const use = { id, index: tools++, type: 'function' };
      send({ delta: { tool_calls: [{ ...use, function: { name, arguments: JSON.stringify(input) } }] } });
    },
    end(finishReason = tools > 0 ? 'tool_calls' : 'stop') {
      send({ delta: {}, finish_reason: finishReason });
      response.end('data: [DONE]\n\n');
    },
    reject(status, headers = { 'retry-after-ms': '0' }) {
      response.writeHead(status, headers).end('{"error":{"message":"rejected on purpose"}}');
    },
    fail(type) {
      response.end(`data: ${JSON.stringify({ error: { type, message: 'failed on purpose' } })}\n\n`);
    },
  };
}
