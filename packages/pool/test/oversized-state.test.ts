import { randomBytes } from 'node:crypto';
import { expect, test, vi } from 'vitest';
import { sendState } from '../src/messages/state-parts.ts';
import { newUser, startElement, startRegistrar } from './world.ts';

test('a state that is far too large is neither copied nor sealed', () => {
  const send = vi.fn(() => 'sent' as const);
  expect(sendState(new Uint8Array(65_524), send)).toBe('sent');
  const part = new Uint8Array(30_000);
  expect(() => sendState(new Uint8Array(65_525), send)).toThrow('got 65525 bytes');
  expect(() => sendState({ private: part, immutable: part, public: part }, send)).toThrow('got 90000 bytes');
  expect(send).toHaveBeenCalledOnce();
});

test('an oversized state is rejected with its real size, and never saved in part', async () => {
  const registrar = await startRegistrar();
  const huge = new Uint8Array(5_000_000);
  await startElement([registrar], {
    cookies: { keys: new Map([[1, randomBytes(32)]]), sealingKeyId: 1 },
    async serve(session) {
      for await (const message of session) {
        const sizes = [huge, { private: huge }, { immutable: huge }, { public: huge }].map((state) => {
          try {
            session.saveState(state);
            return 'saved';
          } catch (error) {
            return /got (\d+) bytes/.exec(String(error))?.[1];
          }
        });
        await session.send(`${message.text()} ${sizes.join()}`);
      }
    },
  });
  const session = await newUser([registrar]).openSession('TestPool', { commits: false });
  expect((await session.request('save')).text()).toBe('save 5000000,5000000,5000000,5000000');
});
