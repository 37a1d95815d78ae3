// A stand-in for a hosted model, with the same two difficulties: it never repeats a reply, and refuses to continue one.
import { randomInt, randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { convertAsyncIteratorToReadableStream } from '@ai-sdk/provider-utils';
import { MockLanguageModelV4 } from 'ai/test';
import type { Booking, Table } from './restaurants.ts';

type Request = Parameters<MockLanguageModelV4['doStream']>[0];
type Part =
  Awaited<ReturnType<MockLanguageModelV4['doStream']>>['stream'] extends ReadableStream<infer P> ? P : never;

const wordMs = Number(process.env['WORD_MS'] ?? 110);
const numbers = 'one two three four five six seven eight nine ten'.split(' ');
const usage = {
  inputTokens: { total: 0, noCache: 0, cacheRead: 0, cacheWrite: 0 },
  outputTokens: { total: 0, text: 0, reasoning: 0 },
};

const oneOf = <T>(choices: T[]): T => choices[randomInt(choices.length)] as T;
/** Replaces each `[a|b]` by one of its choices. */
const vary = (text: string) => text.replace(/\[(.*?)\]/g, (_, choices: string) => oneOf(choices.split('|')));

function replyTo(prompt: Request['prompt']): { text: string; toolName?: string; input?: object } {
  const [asked] = prompt.findLast((message) => message.role === 'user')?.content ?? [];
  const question = asked?.type === 'text' ? asked.text.toLowerCase() : '';
  const last = prompt.at(-1);
  const result = last?.role === 'tool' ? last.content[0] : undefined;
  if (result?.type !== 'tool-result' || result.output.type !== 'json') {
    const counts = question.split(/\W+/).map((word) => Number(word) || numbers.indexOf(word) + 1);
    const guests = counts.find((count) => count > 0 && count < 100) ?? 2;
    const text = `[Gladly|Of course|With pleasure|Certainly]. [Let me|I will|Give me a moment to] [see|check|find out] which [places|restaurants|kitchens] [nearby|in town|around you] still have [room|a table|space] for ${guests} [tonight|this evening].`;
    return { text, toolName: 'findTables', input: { guests } };
  }
  const output: unknown = result.output.value;
  if (result.toolName === 'bookTable') {
    const { restaurant, time, guests, code } = output as Booking;
    return {
      text: `[All set|Done|Good news|That worked]: ${restaurant} [expects|will welcome|has a table for] your party of ${guests} at ${time}. [Give|Mention|Show] the code ${code} [at the door|when you arrive].

[Regulars|The locals|Most guests] [swear by|come back for|start with] the [grilled aubergine|dumplings|soup of the day], and the [lemon tart|poached pear|almond cake] is worth [saving room for|the wait|sharing]. They hold the table for [ten|fifteen|twenty] minutes, so [there is no need to run|you can take the scenic way]. [Enjoy your evening|Have a lovely dinner|Enjoy the meal]!`,
    };
  }
  const tables = output as Table[];
  const list = tables.map(({ restaurant, time }) => `${restaurant} at ${time}`);
  const found = `[I found|You could have|The choices are] ${new Intl.ListFormat('en').format(list)}.`;
  if (!/book|reserv/.test(question))
    return { text: `${found} [Ask|Tell] me to book, and I will [pick|choose] one.` };
  const input = oneOf(tables);
  const text = `${found} ${input.restaurant} has the [nicest|quietest|cosiest] [terrace|garden|dining room], so I [will book|am booking|will reserve] that.`;
  return { text, toolName: 'bookTable', input };
}

async function* partsOf({ prompt, abortSignal: signal }: Request): AsyncGenerator<Part> {
  const { text, toolName, input } = replyTo(prompt);
  const id = randomUUID(); // makes each chunk new, even where two replies share a word
  yield { type: 'text-start', id };
  for (const delta of vary(text).split(/(?<= )/)) {
    await sleep(wordMs, undefined, { signal });
    yield { type: 'text-delta', id, delta };
  }
  yield { type: 'text-end', id };
  if (toolName) yield { type: 'tool-call', toolCallId: randomUUID(), toolName, input: JSON.stringify(input) };
  yield {
    type: 'finish',
    finishReason: { unified: toolName ? 'tool-calls' : 'stop', raw: undefined },
    usage,
  };
}

export const mockModel = new MockLanguageModelV4({
  async doStream(request) {
    if (request.prompt.at(-1)?.role === 'assistant')
      throw new Error('this model does not continue its own text');
    return { stream: convertAsyncIteratorToReadableStream(partsOf(request)) };
  },
});
