// A stand-in for a hosted model, with the same two difficulties: it draws new words and ids for each reply, and refuses to continue one.
import { randomInt, randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { convertAsyncIteratorToReadableStream } from '@ai-sdk/provider-utils';
import { MockLanguageModelV4 } from 'ai/test';
import type { Order, Refund } from './shop.ts';

type Request = Parameters<MockLanguageModelV4['doStream']>[0];
type Part =
  Awaited<ReturnType<MockLanguageModelV4['doStream']>>['stream'] extends ReadableStream<infer P> ? P : never;

const wordMs = Number(process.env['WORD_MS'] ?? 110);
const usage = {
  inputTokens: { total: 0, noCache: 0, cacheRead: 0, cacheWrite: 0 },
  outputTokens: { total: 0, text: 0, reasoning: 0 },
};

const oneOf = <T>(choices: T[]): T => choices[randomInt(choices.length)] as T;
/** Replaces each `[a|b]` by one of its choices. */
const vary = (text: string) => text.replace(/\[(.*?)\]/g, (_, choices: string) => oneOf(choices.split('|')));

const dollars = (cents: number) => `$${(cents / 100).toFixed(2)}`;

/** A question can leave out the order's number, or be only that number. The earlier questions then supply the rest. */
function wishOf(prompt: Request['prompt']): { orderId?: string; wantsRefund: boolean } {
  const [now, ...earlier] = prompt
    .flatMap(({ role, content }) => (role === 'user' ? content : []))
    .map((part) => (part.type === 'text' ? part.text : ''))
    .map((text) => ({
      orderId: /\d+/.exec(text)?.[0],
      wantsRefund: /refund|broke|money|\byes\b/i.test(text),
    }))
    .toReversed();
  if (now?.wantsRefund)
    return { ...now, orderId: now.orderId ?? earlier.find(({ orderId }) => orderId)?.orderId };
  const [previous] = earlier;
  return { ...now, wantsRefund: previous?.wantsRefund === true && previous.orderId === undefined };
}

function replyTo(prompt: Request['prompt']): { text: string; toolName?: string; input?: object } {
  const wish = wishOf(prompt);
  const last = prompt.at(-1);
  const result = last?.role === 'tool' ? last.content.find((part) => part.type === 'tool-result') : undefined;
  if (result === undefined) {
    const { orderId } = wish;
    if (orderId === undefined)
      return { text: '[Which|What] is the number of your order? [Try|For example,] 1001.' };
    const text = `[Thank you for writing|Thanks for your message|I am glad to help]. [Let me|I will|Give me a moment to] [look up|find|check] order ${orderId} [for you|in our records|right away].`;
    return { text, toolName: 'lookUpOrder', input: { orderId } };
  }
  const { output, toolName } = result;
  if (output.type !== 'json')
    return {
      text:
        toolName === 'refund'
          ? '[I am sorry|Unfortunately], the refund [was not granted|has not been granted].'
          : '[I am sorry|Unfortunately], I [cannot find|do not see] that order. Please check its number.',
    };
  if (toolName === 'refund') {
    const { refundId, cents } = output.value as unknown as Refund;
    return {
      text: `[All done|Good news|That worked]: ${dollars(cents)} is on its way back to your card, as refund ${refundId}. It [should arrive|will show up|usually arrives] within [three|four|five] working days. [There is no need to send anything back|You need not return the parcel]. [Have a good day|Thank you for your patience]!`,
    };
  }
  const { orderId, item, paidCents, refundedCents } = output.value as unknown as Order;
  const found = `Order ${orderId} [is|was] a ${item} for ${dollars(paidCents)}, [delivered|which arrived] on Monday.`;
  if (refundedCents >= paidCents) return { text: `${found} It has been refunded [in full|already].` };
  if (!wish.wantsRefund) return { text: `${found} [Tell me|Write again] if you want a refund.` };
  const text = `${found} I [will ask for|am requesting] a full refund, which a person [has to|must] approve.`;
  return { text, toolName: 'refund', input: { orderId, cents: paidCents - refundedCents } };
}

async function* partsOf({ prompt, abortSignal: signal }: Request): AsyncGenerator<Part> {
  const { text, toolName, input } = replyTo(prompt);
  const id = '0';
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
