import { once } from 'node:events';
import { until } from '@rserpool/testkit/until';
import { describe, expect, it } from 'vitest';
import type { CookieKeys, DeriveState, ServedSession, StateParts } from '../src/index.ts';
import { ask, newUser, startElement, startRegistrar } from './world.ts';
import type { ElementOptions } from './world.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const keysOf = (sealingKeyId: number, ...ids: number[]): CookieKeys => ({
  keys: new Map([sealingKeyId, ...ids].map((id) => [id, new Uint8Array(32).fill(id)])),
  sealingKeyId,
});
const title = bytes('t'.repeat(2_000));

/** A session with both its ends. `served()` is the one at the latest element. */
async function start(deriveState?: DeriveState, cookies: ElementOptions['cookies'] = keysOf(1)) {
  const registrar = await startRegistrar({ timers: {} });
  const all: ServedSession[] = [];
  await startElement([registrar], { cookies, serve: (served) => void all.push(served) });
  const options = { deriveState, retryDelayMs: { min: 1, max: 1 } };
  const session = await newUser([registrar]).openSession('TestPool', { commits: false, ...options });
  await until(() => all.length === 1);
  const served = (): ServedSession => all.at(-1) ?? expect.fail();
  /** @returns the size of the cookie, once the element has all that the user says to it */
  const save = async (parts: Partial<StateParts>): Promise<number> => {
    served().saveState(parts);
    const [sizeBytes] = (await once(session, 'cookie')) as [number];
    await session.send('seen');
    await served()[Symbol.asyncIterator]().next();
    return sizeBytes;
  };
  const moved = async (): Promise<ServedSession> => {
    const left = served();
    session.failover();
    await until(() => served() !== left);
    await session.send('here');
    await served()[Symbol.asyncIterator]().next();
    return served();
  };
  return { session, served, save, moved };
}

describe('a state in parts', () => {
  it('sends only what has changed, and shows the user all but the private part', async () => {
    const { session, save, moved } = await start();
    expect(session.stateParts).toBeUndefined();
    expect(await save({ private: bytes('one'), immutable: title })).toBe(81 + 3 + 2_000);
    expect(await save({ private: bytes('two'), immutable: title, public: bytes('p') })).toBe(81 + 3 + 1);
    session.stateParts?.immutable.fill(0);
    expect(session.stateParts).toEqual({ immutable: title, public: bytes('p') });
    const { stateParts, state } = await moved();
    expect(stateParts).toEqual({ private: bytes('two'), immutable: title, public: bytes('p') });
    expect(state).toEqual(bytes('two'));
  });

  it('is derived from messages that the application has not read yet, in their order with cookies', async () => {
    const { session, served, moved } = await start(({ data }, parts) =>
      data.length > 1 ? undefined : Uint8Array.of(...parts.public, ...data),
    );
    void served().send('x');
    served().saveState({ immutable: bytes('first'), public: bytes('1') });
    void served().send('a');
    served().saveState({ immutable: bytes('second'), public: bytes('2') });
    for (const text of ['b', 'no position', 'c']) void served().send(text);
    await until(() => session.state.messagesReceived === 5);
    expect((await moved()).stateParts).toMatchObject({ immutable: bytes('second'), public: bytes('2bc') });
  });

  it('is derived from replies too', async () => {
    const { session, served, save, moved } = await start(({ data }) => data);
    await save({ immutable: title });
    const reply = ask(session, 'question');
    await served().send('answer');
    expect(await reply).toBe('answer');
    expect((await moved()).stateParts?.public).toEqual(bytes('answer'));
  });

  it('outlives the key of its first cookie', async () => {
    let keys = keysOf(1, 2);
    const { save, moved } = await start(undefined, () => keys);
    await save({ private: bytes('1'), immutable: title });
    expect(await save({ private: bytes('2'), immutable: title })).toBeLessThan(100);
    keys = keysOf(2, 1);
    expect(await save({ private: bytes('3'), immutable: title })).toBeGreaterThan(2_000);
    expect(await save({ private: bytes('4'), immutable: title })).toBeLessThan(100);
    keys = keysOf(2);
    expect((await moved()).stateParts).toMatchObject({ private: bytes('4'), immutable: title });
  });

  it.each([
    [() => expect.fail('bad frame'), /deriveState threw: .*bad frame/],
    [() => Promise.resolve(title), /result of deriveState: expected a string or Uint8Array/],
    [() => new Uint8Array(65_000), /expected what fits into a cookie of 64 KiB, got 65000 bytes/],
  ])('ends the session rather than continue at the wrong place (%#)', async (derive, error) => {
    const { session, served, save } = await start(derive as DeriveState);
    await save({ immutable: title });
    await served().send('frame');
    await expect(session[Symbol.asyncIterator]().next()).rejects.toThrow(error);
  });

  it('refuses what could not be restored', async () => {
    const { served } = await start();
    const saving = (state: unknown) => (): void => served().saveState(state as StateParts);
    for (const state of [{ privat: title }, {}, 7, undefined, [1], new ArrayBuffer(1)])
      expect(saving(state)).toThrow('a Uint8Array, or the parts private, immutable and public');
    expect(saving({ public: 7 })).toThrow('session state, public part: expected a string or Uint8Array');
    expect(saving({ public: new Uint8Array(70_000) })).toThrow('64 KiB, got 70000 bytes');
    const keyless = await start(undefined, 'plain');
    expect(() => keyless.served().saveState({ private: title })).toThrow(
      "[invalid-argument] a state in parts needs a state key, but this server has cookies: 'plain'",
    );
  });
});
