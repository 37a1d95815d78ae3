import { once } from 'node:events';
import type { Call } from 'rserpool';
import { CallError } from 'rserpool/handler';
import { testPool } from 'rserpool/testing';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { App, appOf, methods, World } from '../web-app.ts';

class Shop extends App {
  echo(value: unknown): unknown {
    return value;
  }
  reject(): void {
    this.items.push('rejected');
    throw new CallError('sold-out', 'none left', { data: { since: new Date(0) } });
  }
  async hang(_: undefined, { signal }: Call): Promise<void> {
    await once(signal, 'abort');
  }
  async *count(limit: number): AsyncGenerator<number> {
    for (let at = 1; at <= limit; at++) yield await Promise.resolve(this.items.push(String(at)));
  }
}

async function start(client: string) {
  const world = new World();
  const login = { isValid: true };
  const options = {
    context: world,
    methods: [...methods, 'echo', 'reject', 'hang', 'count'] as const,
    log: () => undefined,
    around(_: unknown, next: () => Promise<unknown>) {
      if (!login.isValid) throw new CallError('log-in', 'log in');
      return next();
    },
  };
  const patient = { timeoutMs: 60_000, silenceTimeoutMs: 60_000 };
  const pool =
    client === 'Node'
      ? await testPool(Shop, { ...options, strict: true, client: patient })
      : appOf<typeof Shop>(3, options, Shop).open();
  onTestFinished(() => pool.close());
  return { pool, shop: pool.session(), world, login };
}

function watchWarnings(): () => string[] {
  const spies = [
    vi.spyOn(console, 'warn').mockReturnValue(),
    vi.spyOn(process, 'emitWarning').mockReturnValue(),
  ];
  onTestFinished(() => void vi.restoreAllMocks());
  return () => spies.flatMap(({ mock }) => mock.calls.map(([text]) => String(text)));
}

describe.each(['Node', 'browser'])('the %s client', (client) => {
  test('warns once of an unknown option, and makes the call', async () => {
    const { shop } = await start(client);
    const warnings = watchWarnings();
    for (const count of [1, 2]) expect(await shop.add('tea', { idempotencyKey: 'a' } as never)).toBe(count);
    expect(warnings()).toEqual([
      expect.stringContaining("add has no option 'idempotencyKey', and ignores it"),
    ]);
  });

  test('names the option that a misspelt one resembles', async () => {
    const { shop } = await start(client);
    const warnings = watchWarnings();
    const outcome = await Promise.resolve()
      .then(() => shop.add('tea', { timeout: 5 } as never))
      .catch(String);
    // Released browser clients made such calls, so it is only a warning there.
    expect(outcome === 1).toBe(client === 'browser');
    expect([outcome, ...warnings()].join()).toContain("did you mean 'timeoutMs'?");
  });
});
