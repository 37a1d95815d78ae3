// What the agent is: its model, its instructions and its tools.
import { openai } from '@ai-sdk/openai';
import { tool } from 'ai';
import type { Step } from 'rserpool/rpc';
import { z } from 'zod';
import { mockModel } from '../demo/mock-model.ts';

const { MODEL, RESTAURANTS_URL = '' } = process.env;
const guests = z.int().min(1);

export const maxRounds = 10;
/** How often one reply may start again after an interruption. The provider bills each start. */
export const maxRestarts = 4;

export const agent = {
  model: MODEL ? openai.chat(MODEL) : mockModel,
  instructions: 'You find and book tables in restaurants for tonight. Answer in plain text.',
  // The tools have no `execute`, because the SDK would run that before the model's choice is recorded.
  tools: {
    findTables: tool({ description: "Lists tonight's free tables.", inputSchema: z.object({ guests }) }),
    bookTable: tool({
      description: 'Books a free table.',
      inputSchema: z.object({ restaurant: z.string(), time: z.string(), guests }),
    }),
  },
};

/** The SDK has checked the name and the input. A step can run twice, so the restaurants get its key. */
export async function runTool(use: { toolName: string; input: unknown }, step: Step): Promise<unknown> {
  const response = await fetch(`${RESTAURANTS_URL}/${use.toolName}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'idempotency-key': step.key },
    body: JSON.stringify(use.input),
    signal: step.signal,
  });
  if (!response.ok) throw new Error(`the restaurants answered with status ${response.status}`);
  return response.json();
}
