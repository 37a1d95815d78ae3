// What the agent is: its model, its instructions and its tools.
import { openai } from '@ai-sdk/openai';
import { ToolLoopAgent, isStepCount, tool } from 'ai';
import type { Agent, ToolExecutionOptions, ToolSet } from 'ai';
import { type Call, CallError } from 'rserpool/rpc';
import { z } from 'zod';
import { mockModel } from '../demo/mock-model.ts';
import { recorded } from './recorded-model.ts';

const { MODEL, SHOP_URL = '' } = process.env;
const orderId = z.string();
const stepOptions = { retries: 2, timeoutMs: 30_000 };

/** The ids are those of a recorded reply. Some providers repeat them in each reply, so the name also has the position. */
const stepName = ({ messages, toolCallId }: ToolExecutionOptions<unknown>) =>
  `tool ${messages.length} ${toolCallId}`;

/** Each request to the model and each lookup is a step of `call`. */
export function supportAgent(call: Call): Agent<never, ToolSet> {
  return new ToolLoopAgent<never, ToolSet>({
    model: recorded(MODEL ? openai.chat(MODEL) : mockModel, call),
    instructions:
      "You are a tea shop's support agent. Look an order up before you refund it. Do not repeat a refund that was denied. Answer in plain text.",
    stopWhen: isStepCount(10),
    toolApproval: { refund: 'user-approval' },
    tools: {
      lookUpOrder: tool({
        description: 'Returns an order, with its price and what has been refunded.',
        inputSchema: z.object({ orderId }),
        // Stop interrupts a source and keeps the answer so far. During a plain step, it would leave the call unfinished.
        async execute(input, use) {
          async function* lookUp({ signal }: { signal: AbortSignal }) {
            yield await askShop('lookUpOrder', input, { signal });
          }
          const options = { ...stepOptions, keyTtlMs: Infinity };
          for await (const order of call.stream(stepName(use), lookUp, options)) return order;
        },
      }),
      // It has no `execute`: a page may stop or discard an answer, so an answer must not pay.
      refund: tool({
        description: 'Pays money back for an order, once a person has approved that.',
        inputSchema: z.object({ orderId, cents: z.int().positive() }),
      }),
    },
  });
}

/** The approval's id is the idempotency key, since it also outlasts a call that an operator abandons. @returns the tool's result */
export async function payRefund(call: Call, input: unknown, approvalId: string): Promise<object> {
  try {
    const pay = ({ signal }: { signal: AbortSignal }) =>
      askShop('refund', input, { key: approvalId, signal });
    return { state: 'output-available', output: await call.step('refund', pay, stepOptions) };
  } catch (error) {
    if (!(error instanceof CallError)) throw error;
    return { state: 'output-error', errorText: error.message };
  }
}

/** @throws CallError if the shop has rejected the request, which the model is told. After any other error, the outcome is unknown. */
async function askShop(
  action: string,
  input: unknown,
  { key, signal }: { key?: string; signal: AbortSignal },
): Promise<unknown> {
  const response = await fetch(`${SHOP_URL}/${action}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...(key && { 'idempotency-key': key }) },
    body: JSON.stringify(input),
    signal,
  });
  if (response.status === 422) throw new CallError('rejected', await response.text());
  if (!response.ok) throw new Error(`the shop answered with status ${response.status}`);
  return response.json();
}
