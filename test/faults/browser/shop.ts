// A cart and an agent in one session, written by the four rules of steps.
import type { Call } from 'rserpool/rpc';
import type { Errand } from './outside.ts';

/** Mistakes that the checks must notice. The page makes the last two. */
export type Plant = 'own-key' | 'shared-key' | 'no-reset' | 'no-owner' | 'cached-storage' | 'dropped-item';

export interface Order {
  readonly lines: readonly string[];
  readonly cents: number;
}

export interface Turn {
  readonly question: string;
  /** Words, `tool:ID`, and `reset` where the model has begun again. */
  readonly parts: readonly string[];
  readonly cents: number;
}

export interface View {
  cart: string[];
  orders: Order[];
  turns: Turn[];
}

export function cookieOf(call: Call, name: string): string | undefined {
  return new RegExp(`\\b${name}=([^;]+)`).exec(call.meta['http.cookie'] ?? '')?.[1];
}

async function post(call: Call, errand: Partial<Errand>, signal: AbortSignal | null): Promise<Response> {
  const body = JSON.stringify({ ...errand, login: cookieOf(call, 'login') ?? '', pid: process.pid });
  const headers = { cookie: `visitor=${cookieOf(call, 'visitor') ?? ''}` };
  const response = await fetch(process.env['OUTSIDE'] ?? '', { method: 'POST', headers, body, signal });
  if (!response.ok) throw new Error(`${errand.what}: status ${response.status}`);
  return response;
}

export async function send(call: Call, errand: Partial<Errand>): Promise<number> {
  return Number(await (await post(call, errand, null)).text());
}

function act(
  call: Call,
  what: Errand['what'],
  detail: string | number,
  name: string = what,
): Promise<number> {
  const planted = { 'own-key': crypto.randomUUID(), 'shared-key': name }[cookieOf(call, 'plant') ?? ''];
  return call.step(name, ({ key }) => send(call, { what, detail, key: planted ?? key }));
}

function answerOf(call: Call, round: number): AsyncIterable<string> {
  return call.stream(`answer ${round}`, async function* ({ parts, signal }): AsyncGenerator<string> {
    if (parts.length > 0 && cookieOf(call, 'plant') !== 'no-reset') yield 'reset';
    const { body } = await post(call, { what: 'word', detail: round }, signal);
    let rest = '';
    for await (const text of body?.pipeThrough(new TextDecoderStream()) ?? []) {
      const lines = (rest + text).split('\n');
      rest = lines.pop() ?? '';
      yield* lines;
    }
  });
}

export class Shop implements View {
  cart: string[] = [];
  orders: Order[] = [];
  turns: Turn[] = [];

  view(): View {
    return { cart: this.cart, orders: this.orders, turns: this.turns };
  }

  add(line: string): number {
    return this.cart.push(line);
  }

  async checkOut(_: unknown, call: Call): Promise<Order> {
    const lines = this.cart.splice(0);
    const cents = (1 + lines.length) * (await call.step('quote', () => send(call, { what: 'quote' })));
    await act(call, 'charge', cents);
    await act(call, 'ship', lines.join());
    this.orders.push({ lines, cents });
    return { lines, cents };
  }

  async *ask(question: string, call: Call): AsyncGenerator<string> {
    const partCents = await call.step('quote', () => send(call, { what: 'quote' }));
    const parts: string[] = [];
    try {
      for (let round = 1; ; round++) {
        let tool: string | undefined;
        for await (const part of answerOf(call, round)) {
          tool = part.startsWith('tool:') ? part : undefined;
          if (tool !== undefined) continue;
          parts.push(part.trim());
          yield part;
        }
        if (tool === undefined) return;
        await act(call, 'tool', tool, tool);
        parts.push(tool);
        yield tool;
      }
    } finally {
      const cents = partCents * parts.length;
      await act(call, 'charge', cents);
      this.turns.push({ question, parts, cents });
    }
  }
}
