import { testPool } from 'rserpool/testing';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { App, methods, World } from '../web-app.ts';
import { appOf } from './deprecated-world.ts';

async function start(client: string) {
  const options = { strict: true, methods, context: new World(), log: () => undefined } as const;
  const patient = { timeoutMs: 60_000, silenceTimeoutMs: 60_000 };
  const pool =
    client === 'Node' ? await testPool(App, { ...options, client: patient }) : appOf(3, options).open();
  onTestFinished(() => pool.close());
  return { shop: pool.session() };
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

  test.each([
    ['key', { key: 17 }],
    ['signal', { signal: new AbortController() }],
  ])('rejects an invalid %s by its name', async (name, options) => {
    const { shop } = await start(client);
    const call = Promise.resolve().then(() => shop.add('tea', options as never)); // the Node client throws synchronously
    await expect(call).rejects.toMatchObject({ code: 'invalid-argument' });
    await expect(call).rejects.toThrow(name);
    expect(await shop.add('tea', null as never)).toBe(1);
  });
});
