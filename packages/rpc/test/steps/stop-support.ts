// One handler at a Node client or at a browser client, for the rules of docs/rpc/stopping.md.
import { setImmediate } from 'node:timers/promises';
import type { Call, CallError, Step } from 'rserpool/rpc';
import { servedPool } from '../calls-world.ts';
import { MemoryStore } from '../named/memory-store.ts';
import { appOf } from '../web-app.ts';

export const clients = [
  'Node',
  'named Node',
  'browser',
  'roaming browser',
  'named browser',
  'roaming named browser',
] as const;

export interface State {
  notes: unknown[];
}

type StreamBody = (call: Call, state: State) => AsyncGenerator;
type UnaryBody = (call: Call, state: State) => Promise<unknown>;

export interface Chat {
  ask(input?: undefined, options?: { signal?: AbortSignal }): AsyncIterable<unknown>;
  pay(input?: undefined, options?: { signal?: AbortSignal }): Promise<unknown>;
  view(): Promise<unknown[]>;
  note(text: string): Promise<number>;
  save(options: { abandon: true }): Promise<string>;
}

export function chatClassOf(bodies: { ask?: StreamBody; pay?: UnaryBody }): object {
  return class {
    notes: unknown[] = [];
    ask(_: undefined, call: Call): unknown {
      return bodies.ask?.(call, this);
    }
    pay(_: undefined, call: Call): unknown {
      return bodies.pay?.(call, this);
    }
    view(): unknown[] {
      return this.notes;
    }
    note(text: string): number {
      return this.notes.push(text);
    }
  };
}

export const chatMethods = ['ask', 'pay', 'view', 'note'];

export async function chatAt(
  client: (typeof clients)[number],
  bodies: Parameters<typeof chatClassOf>[0],
): Promise<Chat> {
  const service = chatClassOf(bodies) as new () => Chat;
  const options = { methods: chatMethods };
  if (client === 'Node') return (await servedPool(service, options)).pool.session();
  if (client === 'named Node')
    return (await servedPool(service, options))
      .newClient({ store: new MemoryStore() })
      .session({ id: 'chat' });
  if (client.includes('named')) {
    const named = { ...options, store: new MemoryStore(), owner: () => 'ada', abandonable: ['ask'] };
    const { open } = appOf<new () => object>(client === 'named browser' ? 3 : Infinity, named, service);
    return open().session({ id: 'chat' }) as unknown as Chat;
  }
  const { open, storage } = appOf<new () => object>(client === 'browser' ? 1 : Infinity, options, service);
  return open().session({ storage }) as unknown as Chat;
}

/** A step's function that runs until the test lets it end, whatever its signal says. */
export class HeldStep {
  readonly attempts: Pick<Step, 'key' | 'signal'>[] = [];
  #isOpen = false;

  readonly run = async (step: Step): Promise<string> => {
    this.attempts.push({ key: step.key, signal: step.signal });
    await until(() => this.#isOpen);
    return 'done';
  };

  started(attempts = 1): Promise<void> {
    return until(() => this.attempts.length >= attempts);
  }

  end(): void {
    this.#isOpen = true;
  }
}

export async function until(isTrue: () => boolean): Promise<void> {
  while (!isTrue()) await new Promise((resolve) => setTimeout(resolve, 2).unref());
  await setImmediate();
}

/** Reads a stream. @returns its items, and then the code and the flag of its error, if it has one */
export async function readAll(stream: AsyncIterable<unknown>, limit = Infinity): Promise<unknown[]> {
  const items: unknown[] = [];
  try {
    for await (const item of stream) if (items.push(item) >= limit) break;
  } catch (thrown) {
    items.push(verdictOf(thrown));
  }
  return items;
}

export function verdictOf(thrown: unknown): string {
  const { code, unfinished } = thrown as CallError;
  return unfinished === true ? `${code}, unfinished` : code;
}
